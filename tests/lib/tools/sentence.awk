# SPDX-License-Identifier: MIT
# One sentence of tests/lib/bats/messages.txt as an extended regular expression for the whole line.
# usage: awk [-v begins="netflock: "] -f sentence.awk FILE MESSAGE [WORD=VALUE | WORD=@MESSAGE | WORD~REGEX]...
function quoted(text) {
	gsub(/[][\\.*^$+?(){}|]/, "\\\\&", text)
	return text
}
# TEXT with {WORD} replaced; VALUE is a regular expression already.
function filled(text, word, value,    at, done) {
	word = quoted("{" word "}")
	while ((at = index(text, word)) > 0) {
		done = done substr(text, 1, at - 1) value
		text = substr(text, at + length(word))
	}
	return done text
}
function die(why) {
	print "tests/lib/bats/messages.txt: " why >"/dev/stderr"
	exit 1
}
function of(name) {
	if (!(name in texts))
		die("no message '" name "'")
	return quoted(texts[name])
}
# What a test says has no {WORD}: its braces are no longer such.
function value(how, what) {
	if (how == "=" && what ~ /^@/)
		return of(substr(what, 2))
	what = how == "~" ? "(" what ")" : quoted(what)
	gsub(/\\\{/, "[{]", what)
	return what
}
BEGIN {
	while ((getline line <ARGV[1]) > 0) {
		if (line ~ /^(#|$)/)
			continue
		name = line
		sub(/ .*/, "", name)
		sub(/^[^ ]* +/, "", line)
		if (name in texts)
			die("'" name "' stands there twice")
		texts[name] = line
	}
	text = quoted(begins) of(ARGV[2])
	for (i = 3; i < ARGC; i++) {
		at = match(ARGV[i], /[=~]/)
		text = filled(text, substr(ARGV[i], 1, at - 1), value(substr(ARGV[i], at, 1), substr(ARGV[i], at + 1)))
	}
	gsub(/\\\{[a-z_]+\\\}/, ".+", text)
	print text
}

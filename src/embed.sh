#!/bin/sh
# SPDX-License-Identifier: MIT
# Make script.c from Lua files: each becomes struct script script_NAME (src/redis/session/session.h).
# usage: embed.sh FOLDER/lua/NAME.lua... >FOLDER/script.c
set -eu
export LC_ALL=C

echo '/* Made by src/embed.sh from the Lua scripts; do not edit. */'
echo '#include "lock/key/key_client.h"'
echo '#include "lock/native/netflock.h"'
echo '#include "lock/portalocker/portalocker.h"'
for file; do
	name=$(basename "$file" .lua)
	sha1=$(sha1sum <"$file")
	cat <<-END

		static const unsigned char ${name}_source[] = {
		#embed "lua/$name.lua" suffix(, 0)
		};
		const struct script script_$name = { "$name", (const char *)${name}_source, "${sha1%% *}" };
	END
done

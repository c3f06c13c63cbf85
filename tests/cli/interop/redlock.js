// SPDX-License-Identifier: MIT
// Run a command under a lock of redlock, with its own settings, on the servers that $NETFLOCK_URL names.  It waits as long as it takes, or
// with -n ends with 75 if somebody else has the lock.   usage: node redlock.js [-n] NAME COMMAND [ARG]...
const { spawnSync } = require("child_process");
const modules = "../../../build/node/node_modules/";
const Redis = require(modules + "ioredis");
const Redlock = require(modules + "redlock");

const words = process.argv.slice(2);
const retryCount = words[0] === "-n" ? 0 : -1;
if (retryCount === 0) words.shift();
const [name, command, ...args] = words;
const servers = process.env.NETFLOCK_URL.split(" ").map((url) => new Redis(url.replace("unix://", "")));

async function main() {
	try {
		const lock = await new Redlock(servers, { retryCount }).lock(name, 30000);
		process.exitCode = spawnSync(command, args, { stdio: "inherit" }).status;
		await lock.unlock();
	} catch (error) {
		if (error.name !== "LockError") throw error;
		process.exitCode = 75;
	}
	servers.forEach((server) => server.disconnect());
}
main();

// The processes, ports and files of one test, or of the node that tests share.

import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const binary = resolve(
  process.env.ODRADEK_BIN || fileURLToPath(new URL("../../bin/odradek", import.meta.url)),
);

// Below the ephemeral range, so that the kernel cannot reassign the port of a killed node.
const portFirst = 21200;
const portCount = 100;

const outputCharsMax = 16 << 20;
const logCharsMax = 20_000;
const waitMillisMax = 60_000;

/**
 * @typedef {object} ProcessOptions
 * @property {string | Uint8Array} [input] All of stdin. Without it, `start` leaves stdin open.
 * @property {string} [program] Another program than odradek.
 * @property {Record<string, string>} [env] Additional environment variables.
 */

/** Process is a running odradek command. */
export class Process {
  stdout = "";
  stderr = "";
  running = true;

  /**
   * @param {string[]} args
   * @param {string} cwd
   * @param {ProcessOptions} options
   */
  constructor(args, cwd, { input, env, program = binary }) {
    // The developer's own settings must not point a test at a real cluster.
    const inherited = Object.entries(process.env).filter(([k]) => !/^(ODRADEK|KAFKA)_/.test(k));
    inherited.push(["XDG_CONFIG_HOME", "/dev/null"]); // hides the connection profiles
    this.command = `${basename(program)} ${args.join(" ")}`.slice(0, 500);
    this.child = spawn(program, args, { cwd, env: { ...Object.fromEntries(inherited), ...env } });
    this.stdin = this.child.stdin;
    this.stdin.on("error", () => {}); // the exit status explains a closed pipe
    if (input !== undefined) this.stdin.end(input);
    for (const stream of /** @type {const} */ (["stdout", "stderr"])) {
      this.child[stream].setEncoding("utf8").on("data", (text) => {
        if (this[stream].length < outputCharsMax) this[stream] += text;
      });
    }
    this.child.on("error", (error) => {
      this.stderr += error.message;
    });
    /** @type {Promise<number | null>} The exit status, or null after a fatal signal. */
    this.exited = new Promise((done) => {
      this.child.on("close", (status) => {
        this.running = false;
        done(status);
      });
    });
  }

  /**
   * Waits until stdout or stderr matches, and returns the match.
   * @param {RegExp} pattern
   */
  async waitFor(pattern) {
    const deadline = performance.now() + waitMillisMax;
    for (;;) {
      const match = pattern.exec(this.stdout) ?? pattern.exec(this.stderr);
      if (match) return match;
      if (!this.running || performance.now() > deadline) {
        throw new Error(`no output matches ${pattern}:\n${this.log()}`);
      }
      await sleep(10);
    }
  }

  /**
   * Sends a signal and waits for the exit, but not for children that hold the pipes open.
   * @param {NodeJS.Signals} signal
   */
  async kill(signal = "SIGKILL") {
    if (this.child.pid && this.child.kill(signal)) await once(this.child, "exit");
  }

  /** Returns the command line and the end of its output. */
  log() {
    const ends = [this.stdout, this.stderr].map((text) => text.slice(-logCharsMax));
    return `$ ${this.command}\n${ends.join("")}`;
  }
}

/** Sandbox owns a temporary directory, processes and loopback ports until it is closed. */
export class Sandbox {
  /** The working directory of the processes. */
  dir = mkdtempSync(join(tmpdir(), "odradek-browser-"));
  /** @type {Process[]} */
  #processes = [];
  /** @type {import("node:dgram").Socket[]} */
  #portLocks = [];
  #closed = false;

  /**
   * Starts an odradek command in the background.
   * @param {string[]} args
   * @param {ProcessOptions} options
   */
  start(args, options = {}) {
    if (this.#closed) throw new Error("the test has ended");
    const started = new Process(args, this.dir, options);
    this.#processes.push(started);
    return started;
  }

  /**
   * Runs an odradek command and returns its stdout. It throws if the command fails.
   * @param {string[]} args
   * @param {ProcessOptions} options
   */
  async run(args, options = {}) {
    const started = this.start(args, { input: "", ...options });
    const status = await started.exited;
    if (status !== 0) throw new Error(`exit status ${status}:\n${started.log()}`);
    return started.stdout;
  }

  /** Reserves a loopback HOST:PORT. The UDP port of the same number locks out concurrent runs. */
  async address() {
    for (let port = portFirst; port < portFirst + portCount; port++) {
      const lock = createSocket("udp4");
      try {
        await once(lock.bind(port, "127.0.0.1"), "listening");
        const server = createServer((connection) => connection.destroy());
        await once(server.listen(port, "127.0.0.1"), "listening");
        await once(server.close(), "close");
        this.#portLocks.push(lock);
        return `127.0.0.1:${port}`;
      } catch {
        lock.close();
      }
    }
    throw new Error(`all ${portCount} ports from ${portFirst} are in use`);
  }

  /** Returns the logs of all processes. */
  log() {
    return this.#processes.map((started) => started.log()).join("\n");
  }

  /** Kills the processes, releases the ports and deletes the directory. */
  async close() {
    this.#closed = true;
    await Promise.all(this.#processes.map((started) => started.kill()));
    for (const lock of this.#portLocks) lock.close();
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 3 });
  }
}

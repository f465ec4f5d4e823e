// Clusters of real odradek processes, and the commands and consoles that connect to them.

/** @import { Process, ProcessOptions, Sandbox } from "./sandbox.js" */

/**
 * One node, three nodes, or one node with SCRAM and ACLs.
 * @typedef {"single" | "three" | "secured"} Topology
 */

/** The super user of a secured cluster. */
export const admin = { user: "admin", password: "admin-password" };

/** The authorizer.class.name that enables ACLs. */
export const authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

// Small internal topics and no rebalance delay shorten the tests.
const quickSettings = {
  shards: "1",
  "group.initial.rebalance.delay.ms": "0",
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "share.coordinator.state.topic.num.partitions": "3",
};

/** Cluster is a running cluster. Node IDs start at 1. */
export class Cluster {
  /** The client addresses, comma-separated. */
  bootstrap = "";
  /** Whether this is the cluster of ODRADEK_TEST_BOOTSTRAP, whose nodes cannot be killed. */
  external = false;
  /** @type {Map<number, {args: string[], process: Process}>} */
  #nodes = new Map();
  /** @type {Record<string, string>} */
  #credentials = {};
  #sandbox;

  /** @param {Sandbox} sandbox */
  constructor(sandbox) {
    this.#sandbox = sandbox;
  }

  /**
   * Starts a cluster and waits until it is healthy.
   * @param {Sandbox} sandbox
   * @param {Topology} topology
   * @param {Record<string, string>} settings Broker settings for every node.
   */
  static async start(sandbox, topology = "single", settings = {}) {
    const cluster = new Cluster(sandbox);
    const external = process.env.ODRADEK_TEST_BOOTSTRAP;
    if (external && topology === "single" && Object.keys(settings).length === 0) {
      cluster.bootstrap = external;
      cluster.external = true;
      return cluster;
    }
    if (topology === "three") await cluster.#startThree(settings);
    else if (topology === "secured") await cluster.#startSecured(settings);
    else await cluster.#startSingle(settings);
    await cluster.healthy();
    return cluster;
  }

  /**
   * Returns a handle whose commands and consoles run in another sandbox. It cannot kill nodes.
   * @param {Sandbox} sandbox
   */
  shareWith(sandbox) {
    const handle = new Cluster(sandbox);
    handle.bootstrap = this.bootstrap;
    handle.external = this.external;
    handle.#credentials = this.#credentials;
    return handle;
  }

  /**
   * Runs a command against the cluster, as the super user if it is secured, and returns stdout.
   * @param {string[]} args
   * @param {ProcessOptions} options
   */
  run(args, options = {}) {
    return this.#sandbox.run(args, this.#connect(options));
  }

  /**
   * Like run, but leaves the command in the background.
   * @param {string[]} args
   * @param {ProcessOptions} options
   */
  start(args, options = {}) {
    return this.#sandbox.start(args, this.#connect(options));
  }

  /**
   * Starts a console without credentials. The returned URL has no trailing slash.
   * @param {string[]} flags
   */
  async console(...flags) {
    const args = ["console", "--listen", "127.0.0.1:0", "-b", this.bootstrap, ...flags];
    const process = this.#sandbox.start(args);
    const [, url] = await process.waitFor(/(https?:\/\/127\.0\.0\.1:\d+)\D/);
    return { url, process };
  }

  /**
   * Kills a node with SIGKILL.
   * @param {number} id
   */
  async kill(id) {
    await this.#node(id).process.kill();
  }

  /**
   * Restarts a node with the same data and ports. It does not wait for recovery; healthy does.
   * @param {number} id
   */
  async restart(id) {
    const node = this.#node(id);
    await node.process.kill();
    node.process = this.#sandbox.start(node.args);
  }

  /** Waits until every node is up and every partition has a leader and a full ISR. */
  async healthy() {
    const nodes = this.#nodes.size === 0 ? [] : ["--nodes", [...this.#nodes.keys()].join()];
    await this.run(["cluster", "wait", "--healthy", "--timeout", "90s", ...nodes]);
  }

  /** @param {Record<string, string>} settings */
  async #startSingle(settings) {
    this.bootstrap = await this.#sandbox.address();
    await this.#serve(1, { listeners: `PLAINTEXT://${this.bootstrap}`, ...settings });
  }

  /** @param {Record<string, string>} settings */
  async #startSecured(settings) {
    this.bootstrap = await this.#sandbox.address();
    this.#credentials = { ODRADEK_USER: admin.user, ODRADEK_PASSWORD: admin.password };
    const add = ["users", "add", admin.user, "--password-stdin", "--data", this.#logDir(1)];
    await this.#sandbox.run(add, { input: admin.password });
    await this.#serve(1, {
      listeners: `SASL_PLAINTEXT://${this.bootstrap}`,
      "authorizer.class.name": authorizer,
      "super.users": `User:${admin.user}`,
      ...settings,
    });
  }

  /** @param {Record<string, string>} settings */
  async #startThree(settings) {
    const nodes = [];
    for (const id of [1, 2, 3]) {
      const client = await this.#sandbox.address();
      nodes.push({ id, client, controller: await this.#sandbox.address() });
    }
    this.bootstrap = nodes.map((node) => node.client).join();
    const voters = nodes.map((node) => `${node.id}@${node.controller}`).join();
    await Promise.all(
      nodes.map((node) =>
        this.#serve(node.id, {
          listeners: `PLAINTEXT://${node.client},CONTROLLER://${node.controller}`,
          "controller.quorum.voters": voters,
          ...settings,
        }),
      ),
    );
  }

  /**
   * @param {number} id
   * @param {Record<string, string>} settings
   */
  async #serve(id, settings) {
    const all = { "node.id": id, "log.dirs": this.#logDir(id), ...quickSettings, ...settings };
    const args = ["serve", ...Object.entries(all).map(([name, value]) => `--${name}=${value}`)];
    const process = this.#sandbox.start(args);
    this.#nodes.set(id, { args, process });
    await process.waitFor(/ready after/);
  }

  /**
   * The port makes the name unique among the clusters of a sandbox.
   * @param {number} id
   */
  #logDir(id) {
    return `data-${this.bootstrap.split(":").at(-1)}-${id}`;
  }

  /** @param {number} id */
  #node(id) {
    const node = this.#nodes.get(id);
    if (!node) throw new Error(`node ${id} was not started by this test`);
    return node;
  }

  /** @param {ProcessOptions} options */
  #connect(options) {
    const env = { ODRADEK_BOOTSTRAP: this.bootstrap, ...this.#credentials, ...options.env };
    return { ...options, env };
  }
}

// Sends requests to package playground: over HTTP, or to a worker on a static site.

import { find } from "./dom.js";

/** @import { Request, Response } from "./protocol.js" */

/** An error for the reader. Its line, unless 0, is in the scenario. */
export class Problem extends Error {
  /** @param {string} message */
  constructor(message, line = 0) {
    super(message);
    this.line = line;
  }
}

// `make site` fills in the size of the download.
const programBytes = Number(document.documentElement.dataset.programBytes);

let requests = new AbortController();
/** @type {Promise<Worker> | undefined} */
let worker;
/** The worker's unanswered requests. @type {Map<number, (response: string) => void>} */
const waiting = new Map();
let nextID = 0;

/** Sends a request. It throws a Problem if the response is an error. @param {Request} request */
export async function call(request) {
  const send = programBytes > 0 ? sendToWorker : sendOverHTTP;
  /** @type {Response} */
  const response = JSON.parse(await send(JSON.stringify(request), requests.signal));
  if (response.error) throw new Problem(response.error.message, response.error.line);
  return response;
}

/** Fails all unanswered requests, and stops their work. @param {string} reason */
export function cancel(reason) {
  requests.abort(new Problem(reason));
  requests = new AbortController();
  worker = undefined;
  waiting.clear();
}

/** @param {string} body @param {AbortSignal} signal */
async function sendOverHTTP(body, signal) {
  const headers = { "Content-Type": "application/json" };
  const response = await fetch("api", { method: "POST", headers, body, signal }).catch(() => {
    signal.throwIfAborted();
    throw new Problem("odradek learn is not responding. Start it again; your steps are kept.");
  });
  const text = await response.text();
  if (!response.ok) throw new Problem(text);
  return text;
}

/** @param {string} request @param {AbortSignal} signal @returns {Promise<string>} */
async function sendToWorker(request, signal) {
  worker ??= startWorker(signal);
  const ready = await worker;
  return new Promise((resolve, reject) => {
    const id = nextID++;
    const abort = () => reject(signal.reason);
    signal.addEventListener("abort", abort);
    waiting.set(id, (response) => {
      signal.removeEventListener("abort", abort);
      waiting.delete(id);
      resolve(response);
    });
    ready.postMessage({ id, request });
  });
}

/** @param {AbortSignal} signal Ends the worker. @returns {Promise<Worker>} */
function startWorker(signal) {
  const started = new Worker("worker.js", { type: "module" });
  return new Promise((resolve, reject) => {
    signal.addEventListener("abort", () => {
      started.terminate();
      reject(signal.reason);
    });
    started.onerror = (event) => {
      cancel(`The simulator failed: ${event.message ?? "worker.js did not load"}`);
    };
    started.onmessage = ({ data }) => {
      if (data.ready) resolve(started);
      else if (data.failure) cancel(`The simulator failed: ${data.failure}`);
      else if (data.received) showDownload(data.received);
      else waiting.get(data.id)?.(data.response);
    };
  });
}

/** @param {number} received */
function showDownload(received) {
  const megabytes = (/** @type {number} */ bytes) => (bytes / 1e6).toFixed(1);
  find("download").setAttribute("value", String(received / programBytes));
  find("loading-text").textContent =
    received < programBytes
      ? `Downloading the broker: ${megabytes(received)} of ${megabytes(programBytes)} MB`
      : "Starting the cluster…";
}

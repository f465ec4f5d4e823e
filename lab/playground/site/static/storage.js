// Where a scenario goes outside the page: browser storage, links and files.

import { element, find } from "./dom.js";
import { Problem } from "./transport.js";

// Keeps a wrong file or a crafted link from filling the memory. The parser has its own limit.
const TEXT_BYTES_MAX = 1 << 20;

/** One of the browser's stores, which may be disabled or full. */
class Store {
  /** What the browser refused to store. @type {Map<string, string>} */
  #unsaved = new Map();

  /** @param {"localStorage" | "sessionStorage"} name */
  constructor(name) {
    this.name = name;
  }

  /** @template T @param {string} key @param {T} fallback @returns {T} */
  get(key, fallback) {
    try {
      const json = this.#unsaved.get(key) ?? window[this.name].getItem(`odradek.${key}`);
      return json === null ? fallback : JSON.parse(json);
    } catch {
      return fallback;
    }
  }

  /** @param {string} key @param {unknown} value */
  set(key, value) {
    const json = JSON.stringify(value);
    try {
      window[this.name].setItem(`odradek.${key}`, json);
      this.#unsaved.delete(key);
    } catch {
      this.#unsaved.set(key, json);
      find("unsaved").hidden = false;
    }
  }
}

/** Belongs to this tab, and survives a reload. */
export const tabStore = new Store("sessionStorage");
/** Is shared by all tabs, and survives the browser's exit. */
export const browserStore = new Store("localStorage");

/** Compresses text for a URL. @param {string} text */
export async function pack(text) {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** Reverses pack. @param {string} packed */
export async function unpack(packed) {
  let size = 0;
  const limit = new TransformStream({
    transform(chunk, output) {
      size += chunk.length;
      if (size > TEXT_BYTES_MAX) output.error();
      else output.enqueue(chunk);
    },
  });
  try {
    const binary = atob(packed.replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
    const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
    return await new Response(stream.pipeThrough(limit)).text();
  } catch {
    throw new Problem("The link is incomplete, corrupt or too large. Ask for the scenario file.");
  }
}

/** Reads UTF-8, or UTF-16 with a byte order mark. @param {File} file */
export async function readText(file) {
  if (file.size > TEXT_BYTES_MAX) throw new Problem(`${file.name} is too large for a scenario.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { 255: "utf-16le", 254: "utf-16be" }[bytes[0]] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Problem(`${file.name} is not a text file. Save it as UTF-8.`);
  }
}

/** Saves text as a download. @param {string} name @param {string} text */
export function saveFile(name, text) {
  const link = element("a");
  link.download = name;
  link.href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

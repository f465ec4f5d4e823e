// Downloads and runs the WebAssembly program, and passes it the page's requests.

// Each growth of the memory can start a garbage collection in the browser, so the usual heap is
// reserved at once: 192 MiB, in pages of 64 KiB.
const HEAP_PAGES = 3072;

/** Starts the program, which calls `serve` when it is ready. */
async function start() {
  await import(new URL("wasm_exec.js", import.meta.url).href);
  const go = new (Reflect.get(self, "Go"))();
  const { instance } = await WebAssembly.instantiate(await download(), go.importObject);
  /** @type {WebAssembly.Memory} */ (instance.exports.mem).grow(HEAP_PAGES);
  Reflect.set(self, "serve", serve);
  await go.run(instance);
  throw new Error("the program has exited, possibly for lack of memory");
}

/** @param {(request: string, respond: (response: string) => void) => void} handle */
function serve(handle) {
  self.onmessage = ({ data: { id, request } }) => {
    handle(request, (response) => postMessage({ id, response }));
  };
  postMessage({ ready: true });
}

/** Returns the program. It is stored compressed, because a plain host would not compress it. */
async function download() {
  const response = await fetch("odradek.wasm.gz", { cache: "no-cache" });
  if (!response.ok || !response.body) {
    throw new Error(`download odradek.wasm.gz: HTTP status ${response.status}`);
  }
  let received = 0;
  const counter = new TransformStream({
    transform(chunk, output) {
      received += chunk.length;
      postMessage({ received });
      output.enqueue(chunk);
    },
  });
  const file = await new Response(response.body.pipeThrough(counter)).arrayBuffer();
  // Some hosts declare the compression, and the browser has then undone it.
  const gzipMagic = 0x1f8b;
  if (new DataView(file).getUint16(0) !== gzipMagic) return file;
  const program = new Response(file).body?.pipeThrough(new DecompressionStream("gzip"));
  return new Response(program).arrayBuffer();
}

start().catch((error) => postMessage({ failure: error.message }));

// Compression: of the data embedded in the page, and of the scenario in a link.
const bytesOf = (base64) => Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));

/** Pipes bytes through a stream and returns its output. Throws if that is longer than `most` bytes. */
async function through(bytes, stream, most = Infinity) {
  const reader = new Blob([bytes]).stream().pipeThrough(stream).getReader();
  const parts = [];
  for (let size = 0; ; ) {
    const { done, value } = await reader.read();
    if (done) return new Uint8Array(await new Blob(parts).arrayBuffer());
    size += value.length;
    if (size > most) throw new Error(`more than ${most} bytes`);
    parts.push(value);
  }
}

/** Unpacks the data that the page embeds in the element with this id. */
const embedded = (id) => through(bytesOf(document.getElementById(id).textContent), new DecompressionStream("gzip"));

/** Packs a text into letters that are safe in a URL. */
async function packed(text) {
  const bytes = await through(new TextEncoder().encode(text), new CompressionStream("deflate-raw"));
  const letters = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return letters.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** The longest scenario that a link may hold, in bytes. */
const TEXT_MAX = 1 << 20;

/** Unpacks a text from a link. Throws if the letters are anything else. */
async function unpacked(letters) {
  const bytes = bytesOf(letters.replaceAll("-", "+").replaceAll("_", "/"));
  return new TextDecoder("utf-8", { fatal: true }).decode(
    await through(bytes, new DecompressionStream("deflate-raw"), TEXT_MAX),
  );
}

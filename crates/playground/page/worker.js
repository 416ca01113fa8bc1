// The worker that runs the simulator. Each call gets its own instance of the module, so that a run that panicked or used much
// memory leaves nothing behind.
let module = null;

const text = (exports, length) =>
  new TextDecoder().decode(new Uint8Array(exports.memory.buffer, exports.answer() >>> 0, length >>> 0));

const VERBS = {
  play(exports) {
    try {
      return text(exports, exports.play());
    } catch (error) {
      if (!(error instanceof WebAssembly.RuntimeError)) throw error;
      return text(exports, exports.after_panic());
    }
  },
  set_bug: (exports) => text(exports, exports.set_bug()),
  bugs: (exports) => text(exports, exports.bugs()),
  take_over(exports) {
    try {
      return text(exports, exports.take_over());
    } catch (error) {
      if (!exports.has_panicked()) throw error;
      return "null";
    }
  },
  /** Returns the errors in a scenario or its seed, or an empty text if it can run. */
  wrong: (exports) => text(exports, exports.wrong()),
  /** Tries `count` seeds from `first` on. Returns the first that has a violation, or null. */
  search(exports, { id, first, count }) {
    let reported = Date.now();
    for (let number = 0n; number < count; number++) {
      const seed = BigInt.asUintN(64, first + number);
      try {
        if (exports.fails(seed)) return seed;
      } catch (error) {
        if (!exports.has_panicked()) throw error;
        // A panic is a violation too.
        return seed;
      }
      if (Date.now() - reported > 200) {
        reported = Date.now();
        postMessage({ id, tried: number });
      }
    }
    return null;
  },
};

/** Returns a new instance of the module that holds this question. */
async function instance(question) {
  const { exports } = await WebAssembly.instantiate(await module, {});
  const bytes = new TextEncoder().encode(question);
  const start = exports.question(bytes.length) >>> 0;
  new Uint8Array(exports.memory.buffer, start, bytes.length).set(bytes);
  return exports;
}

addEventListener("message", async ({ data }) => {
  if (data.module) {
    module = WebAssembly.compile(data.module);
    return;
  }
  try {
    postMessage({ id: data.id, answer: VERBS[data.verb](await instance(data.question), data) });
  } catch (error) {
    postMessage({ id: data.id, error: String(error) });
  }
});

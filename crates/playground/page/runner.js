// Calls the simulator. It runs in a worker, so the page stays responsive and a long run can be stopped.
let module = null;
let worker = null;
/** The calls that wait for an answer, by number. */
const waiting = new Map();
let calls = 0;

const workerUrl = URL.createObjectURL(
  new Blob([document.getElementById("worker").textContent], { type: "text/javascript" }),
);

function startWorker() {
  worker = new Worker(workerUrl);
  worker.postMessage({ module });
  worker.addEventListener("message", ({ data }) => {
    const call = waiting.get(data.id);
    if (!call) return;
    if (data.tried !== undefined) return call.progress?.(data.tried);
    waiting.delete(data.id);
    if (data.error !== undefined) call.fail(new Error(data.error));
    else call.done(data.answer);
  });
}

/** Returns the simulator's answer, or undefined if the call was stopped. */
function ask(verb, question = "", more = {}, progress = null) {
  if (!worker) startWorker();
  const id = ++calls;
  worker.postMessage({ id, verb, question, ...more });
  return new Promise((done, fail) => waiting.set(id, { done, fail, progress }));
}

/** Stops all calls in progress. The next call starts a new worker. */
function stopAll() {
  if (waiting.size === 0) return;
  worker?.terminate();
  worker = null;
  const stopped = [...waiting.values()];
  waiting.clear();
  for (const call of stopped) call.done(undefined);
}

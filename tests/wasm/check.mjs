// Compares the digests of the wasm module (crates/playground) with the committed ones and with those of the native program.
//
//     node tests/wasm/check.mjs MODULE.wasm PROGRAM [long]
//
// `long` compares more seeds, and adds a test that takes half a minute.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const [module, program, long] = process.argv.slice(2);
const code = await WebAssembly.compile(readFileSync(module));
const instance = () => new WebAssembly.Instance(code, {}).exports;
const { digest_of_file, digest_of_seed, reproduces, ...simulator } = instance();

const hex = (value) => BigInt.asUintN(64, value).toString(16).padStart(16, '0');
const native = (...args) => {
  const text = execFileSync(program, ['-q', ...args, '--format', 'json'], { encoding: 'utf8', maxBuffer: 1 << 26 });
  return JSON.parse(text).runs[0].digest;
};
const ask = (bytes, { memory, question } = simulator) => {
  const at = question(bytes.length) >>> 0;
  new Uint8Array(memory.buffer, at, bytes.length).set(bytes);
};
const inWasm = (file, seed) => {
  ask(readFileSync(file));
  return hex(digest_of_file(BigInt(seed)));
};
const files = (folder) => readdirSync(folder).sort().flatMap((name) => {
  const path = join(folder, name);
  if (statSync(path).isDirectory()) return files(path);
  return name.endsWith('.json') ? [path] : [];
});

let [passed, failed] = [0, 0];
const compare = (what, wasm, nativeDigest) => {
  if (wasm === nativeDigest) { passed += 1; return; }
  failed += 1;
  console.log(`${what}: wasm ${wasm}, native ${nativeDigest}`);
};
// Skip the injected bugs: some of them panic, which ends the module.
const committed = readFileSync('tests/it/example_digests.txt', 'utf8').trim().split('\n');
for (const [file, ...digests] of committed.filter((line) => !line.startsWith('mutations/')).map((line) => line.split(' '))) {
  digests.slice(0, long ? 3 : 1).forEach((digest, seed) => compare(`${file} ${seed}`, inWasm(`scenarios/${file}`, seed), digest));
}
for (let seed = 0; seed < (long ? 50 : 10); seed += 1) {
  compare(`fuzz ${seed}`, hex(digest_of_seed(BigInt(seed))), native('replay', `${seed}`, '--beyond-model'));
}
// `regress` checks that the native program reproduces them.
const capsules = files('tests/capsules');
if (capsules.length === 0) { console.log('no capsules found in tests/capsules'); failed += 1; }
for (const file of capsules) {
  ask(readFileSync(file));
  compare(file, reproduces() ? 'reproduced' : 'a different run', 'reproduced');
}
// Runs a scenario as the playground does, in its own instance. The answer is a line of JSON followed by the HTML report.
const played = (scenario, then = (exports, length) => length) => {
  const exports = instance();
  ask(new TextEncoder().encode(JSON.stringify({ text: JSON.stringify(scenario) })), exports);
  const length = then(exports, exports.play()) >>> 0;
  const [head] = new TextDecoder().decode(new Uint8Array(exports.memory.buffer, exports.answer() >>> 0, length)).split('\n', 1);
  return { length, ...JSON.parse(head) };
};
// A run that traps without a panic has run out of memory. That is not a violation.
const { panic } = played({ name: 'x', nodes: 3 }, ({ after_panic }) => after_panic());
compare('a run that ran out of memory', panic, '');
if (long) {
  // Every restart records the long logs again, so the report can show only a part of the run.
  const node = { term: 1, log: Array(10_000).fill(1) };
  const initial = Object.fromEntries(Array.from({ length: 9 }, (_, number) => [number, node]));
  const repeat = { times: 300, steps: [{ crash: 'all' }, { restart: 'all' }] };
  const { length, drawn, records } = played({ name: 'x', nodes: 9, initial, steps: [{ repeat }] });
  const isCut = length <= 100 << 20 && drawn > 0 && drawn < records;
  compare('a report that would be too large', isCut ? 'cut' : `${length} bytes, ${drawn} of ${records}`, 'cut');
}
console.log(`wasm: ${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);

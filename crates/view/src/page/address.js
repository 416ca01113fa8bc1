// The address of the page names the selected event and the visible part, so that a link opens the same moment.
let hash = "";
let isToBeWritten = false;
/** Some browsers accept only a hundred changes of the address in ten seconds, including those of an embedding page. */
function remember() {
  if (!isToBeWritten) setTimeout(writeAddress, 250);
  isToBeWritten = true;
}

function momentHash() {
  const [first, last] = seen();
  return `#e=${number(chosen.record)}&from=${number(first)}&to=${number(Math.max(last, first))}&axis=${axis.mode}`;
}

function writeAddress() {
  isToBeWritten = false;
  // The address has changed again since; the next event handles that.
  if (count === 0 || location.hash !== hash) return;
  const now = momentHash();
  if (now === hash) return;
  // Tell a page that embeds this one which moment is shown.
  if (isEmbedded) parent.postMessage({ moment: now }, "*");
  try {
    history.replaceState(null, "", now);
  } catch {
    // Too many changes: the next move tries again.
  }
  hash = location.hash;
}

/** Shows the moment in the address. Returns whether there is one. */
function recall() {
  hash = location.hash;
  const parts = new URLSearchParams(location.hash.slice(1));
  const value = (name) => (/^\d+$/.test(parts.get(name) ?? "") ? recordOf(Number(parts.get(name))) : null);
  if (parts.has("axis")) pickAxis(parts.get("axis") === "events" ? "events" : "time");
  const [event, first, last] = ["e", "from", "to"].map(value);
  if (first !== null && last !== null) {
    // The margins keep the outer records visible, and let no others in.
    const most = (unit(last) - unit(first)) * 0.01;
    const margin = (record, other) => (other in when ? Math.min(Math.abs(unit(other) - unit(record)) / 2, most) : most);
    look(unit(first) - margin(first, first - 1), unit(last) + margin(last, last + 1));
  }
  // Do not scroll to what is visible already, so that an opened link keeps its address.
  if (event !== null) choose(event, !(first !== null && first <= event && event <= last));
  return event !== null;
}

addEventListener("hashchange", () => location.hash !== hash && recall());
byId("link").addEventListener("click", async () => {
  writeAddress();
  if (!(await copy(byId("link"), new URL(momentHash(), location.href).href)))
    byId("found").textContent = "Copy the link from the address bar.";
});

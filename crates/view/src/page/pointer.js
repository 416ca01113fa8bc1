// The pointer: drag to move, click to select, Ctrl and wheel to zoom.
let drag = null;
const pointerX = (event) => event.clientX - picture.getBoundingClientRect().left;

/** Redraws after the visible part has moved. A caption describes the selected event, so that must stay visible. */
function moved() {
  const [first, last] = seen();
  const record = clamp(chosen.record, first, last);
  if (chapters.length > 0 && record !== chosen.record) choose(record, false);
  redraw();
}

picture.addEventListener("pointerdown", (event) => {
  if (event.button !== 0) return;
  drag = { x: event.clientX, first: axis.first, last: axis.last, isMoved: false };
});
addEventListener("pointermove", (event) => {
  if (!drag || (!drag.isMoved && Math.abs(event.clientX - drag.x) < 4)) return;
  drag.isMoved = true;
  const by = ((drag.x - event.clientX) / plotWidth()) * (drag.last - drag.first);
  look(drag.first + by, drag.last + by);
  moved();
});
for (const end of ["pointerup", "pointercancel"]) addEventListener(end, () => setTimeout(() => (drag = null)));

picture.addEventListener("click", (event) => {
  if (drag?.isMoved || count === 0) return;
  const { record, chapter } = event.target.dataset;
  if (chapter !== undefined) return showChapter(Number(chapter));
  if (record !== undefined) return choose(Number(record), false);
  const [x, y] = [pointerX(event), event.clientY - picture.getBoundingClientRect().top];
  choose(arrowNear(x, y)?.end ?? nearest(x, y), false);
});

picture.addEventListener("dblclick", (event) => {
  zoom(1 / 3, unitAt(pointerX(event)));
  moved();
});

function onWheel(event) {
  const by = (event.deltaX / plotWidth()) * (axis.last - axis.first);
  if (event.ctrlKey || event.metaKey) zoom(event.deltaY > 0 ? 1.25 : 0.8, unitAt(pointerX(event)));
  else if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) look(axis.first + by, axis.last + by);
  else return;
  event.preventDefault();
  moved();
}
picture.addEventListener("wheel", onWheel, { passive: false });

const chooseOnMap = (event) => choose(recordAt(unitOnMap(pointerX(event))));
map.addEventListener("pointerdown", (event) => {
  map.setPointerCapture(event.pointerId);
  chooseOnMap(event);
});
map.addEventListener("pointermove", (event) => map.hasPointerCapture(event.pointerId) && chooseOnMap(event));
scrub.addEventListener("input", () => choose(recordAt(Number(scrub.value))));

/** Returns the event nearest to a point in its lane, or else in any lane. */
function nearest(x, y) {
  const process = [...laneY].find(([other, middle]) => y < middle + laneHeight(other) / 2)?.[0];
  const units = unitAt(x);
  const middle = Math.min(recordFrom(units), count - 1);
  const best = (isWanted) => {
    let back = middle,
      on = middle;
    while (back >= 0 && !isWanted(back)) back--;
    while (on < count && !isWanted(on)) on++;
    if (on >= count) return back;
    return back >= 0 && units - unit(back) <= unit(on) - units ? back : on;
  };
  const own = best((record) => actor[record] === process && !isMinor(record));
  return own >= 0 && own < count ? own : middle;
}

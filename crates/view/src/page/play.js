// @ts-check
// Play: moves the selected moment along the axis, forwards or backwards. All views show that one moment.
/* exported togglePlay, drawMotion */
/** What passes in a second at the normal speed: about a tenth of an election timeout, or places on the axis of events. */
const PACE = { time: 25e6 * 10 ** Math.round(Math.log10(Math.max(data.timers[1] ?? 225e6, 1e6) / 225e6)), events: 8 * PLACES };
/** The most records in the diagram when play begins. */
const PLAYED_MAX = 1500;

const player = {
  /** 1 forwards, -1 backwards, 0 paused. */
  direction: 0,
  /** The moment between the selected record and the next one. It counts only for this record, and on this axis. */
  units: 0,
  record: -1,
  mode: "",
  /** The last frame and the request for the next one; when the whole page may be drawn again, and whether it must be. */
  frame: 0,
  request: 0,
  restsUntil: 0,
  isStale: false,
};

/** Returns the selected moment on the axis. */
const headUnits = () => (player.record === chosen.record && player.mode === axis.mode ? player.units : unit(chosen.record));

/** Returns the selected moment in nanoseconds. */
function headNanos() {
  const [record, next] = [chosen.record, Math.min(chosen.record + 1, count - 1)];
  const share = (headUnits() - unit(record)) / (unit(next) - unit(record) || 1);
  return Math.floor(when[record] + share * (when[next] - when[record]));
}

/** @param {number} direction */
function togglePlay(direction) {
  setPlay(player.direction === direction || (direction > 0 && player.direction !== 0) ? 0 : direction);
}

/** @param {number} direction */
function setPlay(direction) {
  if (count === 0 || direction === player.direction) return;
  player.direction = direction;
  byId("toggle").textContent = direction === 0 ? "Play" : "Pause";
  // A screen reader cannot keep up with every event.
  byId("sentence").setAttribute("aria-live", direction === 0 ? "polite" : "off");
  cancelAnimationFrame(player.request);
  if (direction === 0) return redraw();
  if (!isEmbedded) byId("ring").scrollIntoView({ block: "nearest" });
  const [first, last] = seen();
  // A run that passes opens after its last step.
  const isAfterSteps = broken.length === 0 && data.check !== null && chosen.record === recordOf(data.check);
  // From the end of the run, or of the part that is shown, play begins again.
  const isAtEnd = isAfterSteps || chosen.record >= Math.min(lastPlayed(), count - 1);
  if (direction > 0 && isAtEnd && headUnits() === unit(chosen.record))
    choose(last - first < PLAYED_MAX ? first : 0);
  if (last - first > PLAYED_MAX)
    lookAround(Math.max(chosen.record - (PLAYED_MAX >> 3), 0), Math.min(chosen.record + (PLAYED_MAX >> 3), count - 1), 0);
  Object.assign(player, { frame: performance.now(), isStale: true, request: requestAnimationFrame(advance) });
}

/** Returns the record at which play stops: the first violation, or the last record. */
const lastPlayed = () => (broken[0] && chosen.record <= broken[0].index ? broken[0].index : count - 1);

const playSpeed = () => Number(/** @type {HTMLSelectElement} */ (byId("speed")).value);

/** Shows the next frame. @param {number} now */
function advance(now) {
  // A hidden page gets no frames, and must not jump afterwards.
  const seconds = clamp(now - player.frame, 0, 100) / 1000;
  const end = player.direction > 0 ? lastPlayed() : 0;
  const way = player.direction * playSpeed() * seconds * (axis.mode === "time" ? PACE.time : PACE.events);
  const isOver = player.direction * (headUnits() + way - unit(end)) >= 0;
  const units = isOver ? unit(end) : headUnits() + way;
  const record = isOver ? end : recordAt(units);
  const span = axis.last - axis.first;
  const share = (units - axis.first) / span;
  if (share < 0 || share > 1) {
    const first = units - span * (player.direction > 0 ? 0.1 : 0.9);
    look(first, first + span);
  }
  player.isStale ||= record !== chosen.record || share < 0 || share > 1;
  Object.assign(chosen, { record, since: null });
  Object.assign(player, { units, record, mode: axis.mode, frame: now });
  if (isOver) return setPlay(0);
  player.request = requestAnimationFrame(advance);
  if (!player.isStale || now < player.restsUntil) return drawMotion();
  // The whole page takes only a small part of the time, so that the cluster moves smoothly.
  const began = performance.now();
  if (chosen.past !== null) chosen.past = causalPast(record);
  drawAll();
  Object.assign(player, { isStale: false, restsUntil: now + Math.max(8 * (performance.now() - began), 100) });
}

/** Draws what moves between two records. */
function drawMotion() {
  if (count === 0) return;
  goTo(chosen.record);
  drawCluster();
  moveLoadCursor(headNanos());
  for (const end of ["x1", "x2"]) picture.querySelector(".moment.now")?.setAttribute(end, `${acrossOf(headUnits())}`);
}

byId("toggle").addEventListener("click", () => togglePlay(1));
byId("rewind").addEventListener("click", () => togglePlay(-1));

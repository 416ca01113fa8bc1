// Captions: each describes what happens until the next one.
const chapters = [];
/** The captions of a lesson describe the run that it expects, so the playground shows none for a run that fails. */
const hasCaptions = !(isInPlayground && data.failed);
for (let row = 0; hasCaptions && row < data.captions.length; row += 2) {
  const [first, text] = data.captions.slice(row, row + 2);
  const next = data.captions[row + 2] ?? count;
  // A mark is no event of the cluster.
  let last = next - 1;
  while (last > first && kind[last] === KIND.marked) last--;
  chapters.push({ first, last, text: texts[text] });
}

/** A lesson starts at its beginning and does not give its end away, unless the user has searched for its violation. */
const isLesson = isEmbedded && chapters.length > 0 && !asked.has("found");
/** The title of the playground's next lesson, if there is one. */
const nextLesson = isInPlayground ? asked.get("next") : null;

/** Returns the chapter of a record, or -1 before the first. */
const chapterAt = (record) => chapters.findLastIndex((chapter) => chapter.first <= record);

/** Shows a chapter and the state at its end, or at its violation. Returns whether it exists. */
function showChapter(index) {
  const chapter = chapters[index];
  if (!chapter) return false;
  const { first, last } = chapter;
  lookAround(first, last, 0.02);
  choose(broken.find(({ index }) => first <= index && index <= last)?.index ?? last, false, first);
  return true;
}

function turn(by) {
  const index = chapterAt(chosen.record);
  // From within a chapter, "back" shows the whole chapter.
  const isWhole = chosen.since !== null || broken[0]?.index === chosen.record;
  showChapter(Math.min(Math.max(by < 0 && !isWhole ? index : index + by, 0), chapters.length - 1));
}

function drawCaption() {
  if (chapters.length === 0) return;
  const index = chapterAt(chosen.record);
  byId("chapter").textContent = index < 0 ? "Start" : `${index + 1} of ${chapters.length}`;
  const caption = byId("caption");
  const text = chapters[index]?.text ?? "The first caption comes after this event.";
  // Screen readers would read the same text again.
  if (caption.textContent !== text) caption.textContent = text;
  byId("story-back").disabled = index <= 0;
  const isLast = index === chapters.length - 1;
  const hadFocus = document.activeElement === byId("story-next");
  byId("story-next").disabled = isLast;
  if (nextLesson === null) return;
  byId("story-next").hidden = isLast;
  byId("next-lesson").hidden = !isLast;
  if (isLast && hadFocus) byId("next-lesson").focus({ preventScroll: true });
}

/** Draws each chapter as a numbered bar over its events. That of the current caption is highlighted. */
function drawChapters() {
  const current = chapterAt(chosen.record);
  chapters.forEach((chapter, index) => {
    const x = clampX(across(chapter.first));
    const width = clampX(across(chapters[index + 1]?.first ?? count - 1)) - x - 2;
    if (width < 1) return;
    const name = index === current ? "chapter current" : "chapter";
    titled(make("rect", { class: name, x, y: RULER + 1, width, height: ROW - 2, rx: 3, "data-chapter": index }), chapter.text);
    labelInside([`caption ${index + 1}`, `${index + 1}`], x, width, RULER + ROW / 2, name);
  });
}

byId("story").hidden = chapters.length === 0;
byId("story-back").addEventListener("click", () => turn(-1));
byId("story-next").addEventListener("click", () => turn(1));
byId("next-lesson").textContent = `Next lesson: ${nextLesson} ›`;
byId("next-lesson").addEventListener("click", () => parent.postMessage({ wantsNextLesson: true }, "*"));

// @ts-check
// Hides each time that an edge of a history's picture cuts, because its rest would read as another time.
for (const root of document.querySelectorAll(".history .scrolls")) {
  const hideCut = (/** @type {IntersectionObserverEntry[]} */ entries) => {
    for (const { target, intersectionRatio } of entries) target.classList.toggle("clipped", intersectionRatio < 0.98);
  };
  const observer = new IntersectionObserver(hideCut, { root, threshold: 0.98 });
  for (const label of root.querySelectorAll("text.soft")) observer.observe(label);
}

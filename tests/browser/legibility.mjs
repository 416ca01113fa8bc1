// Measures every visible text of a page, in HTML and in SVG. Accessibility checkers skip the texts of diagrams.

/** Runs in the page. Returns each text with its boxes, its size in pixels, its colour, and the colours behind it. */
function measureTexts() {
  const colour = (text, opacity = 1) => {
    if (!text.startsWith("rgb")) throw new Error(`the contrast of ${text} cannot be measured`);
    const [red, green, blue, alpha = 1] = text.match(/[\d.]+/g).map(Number);
    return [red, green, blue, alpha * opacity];
  };
  const over = (below, above) => [0, 1, 2].map((part) => above[part] * above[3] + below[part] * (1 - above[3]));
  const ancestors = (element) => (element ? [...ancestors(element.parentElement), element] : []);
  const clip = (box, frame) => ({
    left: Math.max(box.left, frame.left),
    right: Math.min(box.right, frame.right),
    top: Math.max(box.top, frame.top),
    bottom: Math.min(box.bottom, frame.bottom),
  });
  const shapes = [...document.querySelectorAll("rect, circle")]
    .filter((shape) => getComputedStyle(shape).fill !== "none")
    .map((shape) => [shape, shape.getBoundingClientRect()]);
  const fillOf = (style) => colour(style.fill, style.fillOpacity);

  /** Returns the colours behind the start, middle and end of an SVG text: its halo, or the shapes below it. */
  function behindLabel(label, box, paper) {
    const style = getComputedStyle(label);
    if (style.paintOrder.startsWith("stroke") && style.stroke !== "none") return [over(paper, colour(style.stroke))];
    const y = (box.top + box.bottom) / 2;
    return [box.left + 1, (box.left + box.right) / 2, box.right - 1].map((x) =>
      shapes
        .filter(([, area]) => area.left < x && x < area.right && area.top < y && y < area.bottom)
        .filter(([shape]) => shape.ownerSVGElement === label.ownerSVGElement && !shape.closest("defs"))
        .reduce((below, [shape]) => over(below, fillOf(getComputedStyle(shape))), paper),
    );
  }

  const texts = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (walker.nextNode()) {
    const [text, element] = [walker.currentNode.data.trim(), walker.currentNode.parentElement];
    if (!text || !element.checkVisibility() || element.closest(".unseen")) continue;
    const chain = ancestors(element);
    const styles = chain.map((one) => getComputedStyle(one));
    const frames = chain.filter((_, place) => styles[place].overflow !== "visible").map((one) => one.getBoundingClientRect());
    range.selectNodeContents(walker.currentNode);
    const whole = [...range.getClientRects()];
    if (whole.length === 0) continue;
    const [style, isLabel] = [styles.at(-1), element instanceof SVGElement];
    const paper = styles.reduce((below, one) => over(below, colour(one.backgroundColor)), [255, 255, 255]);
    const ink = isLabel ? fillOf(style) : colour(style.color);
    for (const one of styles) ink[3] *= one.opacity;
    // WCAG exempts disabled controls.
    const backgrounds = element.closest(":disabled") ? [] : isLabel ? behindLabel(element, whole[0], paper) : [paper];
    texts.push({
      text,
      boxes: whole.map((box) => frames.reduce(clip, box.toJSON())),
      size: Math.min(parseFloat(style.fontSize) * (isLabel ? element.getScreenCTM().d : 1), whole[0].height),
      colours: backgrounds.map((background) => [over(background, ink), background]),
    });
  }
  // One string crosses to the test much faster than many objects.
  return JSON.stringify(texts);
}

/** Returns the relative luminance of a colour, as WCAG 2 defines it. */
function luminance(colour) {
  const linear = (part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4);
  const [red, green, blue] = colour.map((part) => linear(part / 255));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(pair) {
  const values = pair.map((colour) => luminance(colour) + 0.05);
  return Math.max(...values) / Math.min(...values);
}

const covers = (one, other) =>
  Math.min(one.right, other.right) - Math.max(one.left, other.left) > 1 &&
  Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > 1;

/** Returns the texts of a page or frame that overlap, are under 11 pixels high, or have less contrast than WCAG AA asks. */
export async function legibilityProblems(page) {
  const texts = JSON.parse(await page.evaluate(measureTexts));
  const problems = texts.length < 10 ? ["almost no text"] : [];
  texts.forEach(({ text, boxes, size, colours }, place) => {
    if (size < 11) problems.push(`too small: ${text}`);
    if (colours.some((pair) => contrast(pair) < 4.5)) problems.push(`low contrast: ${text}`);
    for (const other of texts.slice(place + 1))
      if (boxes.some((box) => other.boxes.some((second) => covers(box, second))))
        problems.push(`overlap: ${text} | ${other.text}`);
  });
  if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) problems.push("wider than the screen");
  return problems;
}

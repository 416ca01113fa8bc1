// @ts-check
// Copies to the clipboard, in reports, in the playground and on the page of a campaign.

/** Says something on a button for two seconds. @type {(control: HTMLElement, text: string) => void} */
function announce(control, text) {
  control.dataset.label ??= control.textContent;
  control.textContent = text;
  setTimeout(() => (control.textContent = control.dataset.label), 2000);
}

/**
 * Copies a text and says so on a button. Returns whether the browser allowed it.
 * @type {(control: HTMLElement, text: string) => Promise<boolean>}
 */
async function copy(control, text) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    return false;
  }
  announce(control, "Copied");
  return true;
}

for (const control of document.querySelectorAll(".command button")) {
  const code = control.previousElementSibling;
  control.addEventListener("click", async () => {
    if (await copy(/** @type {HTMLElement} */ (control), code.textContent)) return;
    getSelection().selectAllChildren(code);
    announce(/** @type {HTMLElement} */ (control), "Press Ctrl+C");
  });
}

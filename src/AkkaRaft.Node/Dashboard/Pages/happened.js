// The list "What happened", newest first.

export class Happened {
  #list;
  #maxLines = Infinity;

  /** @param {HTMLOListElement} list */
  constructor(list) {
    this.#list = list;
  }

  /** @param {number} count */
  set maxLines(count) {
    this.#maxLines = count;
  }

  /**
   * Adds a line, and removes an earlier one with the same id. A line without an id and a time is this page's own.
   * @param {{ id?: number, at?: string, text: string, isError?: boolean, outcome?: string }} line
   */
  add({ id, at, text, isError, outcome }) {
    const when = at ? new Date(at) : new Date();
    const time = document.createElement('time');
    time.dateTime = when.toISOString();
    time.textContent = when.toLocaleTimeString([], { hourCycle: 'h23' });
    const line = document.createElement('li');
    line.append(time, ` ${text}`);
    line.classList.toggle('error', isError);
    if (outcome) {
      line.dataset.outcome = outcome;
    }

    if (id) {
      this.#lineOf(id)?.remove();
      line.dataset.id = id;
    }

    this.#list.prepend(line);
    while (this.#list.children.length > this.#maxLines) {
      this.#list.lastChild.remove();
    }
  }

  /** @param {number} id */
  outcomeOf(id) {
    return this.#lineOf(id)?.dataset.outcome;
  }

  clear() {
    this.#list.replaceChildren();
  }

  #lineOf(id) {
    return this.#list.querySelector(`[data-id="${id}"]`);
  }
}

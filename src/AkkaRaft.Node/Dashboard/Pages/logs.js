// One row per server's log, aligned by index.

const columnWidth = 88;

function element(name, className, ...children) {
  const made = document.createElement(name);
  made.className = className;
  made.append(...children);
  return made;
}

function setText(target, text) {
  if (target.textContent !== text) {
    target.textContent = text;
  }
}

function progressOf({ state, lastIndex, lag }) {
  if (lastIndex == null) {
    return '';
  }

  return state === 'running' ? `last index ${lastIndex}${lag > 0 ? `, ${lag} behind` : ''}` : `last seen at index ${lastIndex}`;
}

export class Logs {
  #rows = new Map();
  #logs = new Map();
  #head = element('ol', 'cells head');
  #nodes = [];
  #isDue = false;
  #canPause;
  #details;
  #chosen;

  /**
   * @param details shows the whole of the entry that the user has chosen.
   * @param act is called with a node name and an action.
   */
  constructor(root, details, names, canPause, act) {
    this.#canPause = canPause;
    this.#details = details;
    const head = element('div', 'row head', element('div', 'who', 'Index'), this.#head);
    head.setAttribute('aria-hidden', 'true');
    root.replaceChildren(head, ...names.map(name => this.#addRow(name, act)));
    new ResizeObserver(() => this.#plan()).observe(this.#head);
  }

  update(nodes) {
    this.#nodes = nodes;
    this.#plan();
  }

  setLog(log) {
    this.#logs.set(log.name, log);
    this.#plan();
  }

  clear() {
    this.#logs.clear();
    this.#plan();
  }

  #addRow(name, act) {
    const [state, progress, cells] = [element('span', 'state'), element('span', 'progress'), element('ol', 'cells')];
    const [pause, kill] = [element('button', ''), element('button', '')];
    for (const button of [pause, kill]) {
      button.type = 'button';

      // The first click of a double click has changed what the button does.
      button.addEventListener('click', event => button.ariaDisabled === 'true' || event.detail > 1 || act(name, button.dataset.action));
    }

    const who = element('div', 'who', element('strong', '', name), ' ', progress, state);
    const row = element('div', 'row', who, cells, element('div', 'actions', pause, kill));
    this.#rows.set(name, { row, state, progress, cells, pause, kill });
    return row;
  }

  /** Coalesces updates into one redraw per frame. */
  #plan() {
    if (!this.#isDue) {
      this.#isDue = true;
      requestAnimationFrame(() => {
        this.#isDue = false;
        this.#draw();
      });
    }
  }

  #draw() {
    const fitting = Math.max(3, Math.floor(this.#head.clientWidth / columnWidth));
    const endOf = nodes => Math.max(0, ...nodes.map(node => this.#endOf(node.name)));
    const leading = this.#nodes.filter(node => node.role === 'leader');

    // Entries that a former leader could not commit must not push the leader's own log out of view.
    const limit = leading.length > 0 ? endOf(leading) + Math.floor(fitting / 2) : Infinity;
    const last = Math.max(fitting, Math.min(endOf(this.#nodes), limit));
    const indexes = Array.from({ length: fitting }, (_, i) => last - fitting + 1 + i);
    this.#show(this.#head, indexes.map(index => [`${index}`, () => element('li', '', `${index}`)]));
    this.#nodes.forEach(node => this.#drawRow(node, indexes));
    this.#drawDetails();
  }

  #endOf(name) {
    const log = this.#logs.get(name);
    return log?.entries.at(-1)?.index ?? log?.discarded ?? 0;
  }

  #drawRow(node, indexes) {
    const { row, state, progress, cells, pause, kill } = this.#rows.get(node.name);
    const isKnown = node.state !== 'unknown';
    const exists = node.state !== 'killed' && node.state !== 'ended';
    row.classList.toggle('away', node.state !== 'running');
    row.classList.toggle('leads', node.role === 'leader');
    row.classList.toggle('failed', node.state === 'ended' || node.state === 'down');
    setText(state, node.description);
    setText(progress, progressOf(node));

    // "Start" does not replace "Kill", and a starting node cannot be paused, so a second click undoes nothing.
    const canPause = this.#canPause && node.state !== 'starting';
    this.#label(pause, !exists ? 'Start' : node.state === 'paused' ? 'Continue' : 'Pause', node.name, isKnown && (!exists || canPause));
    this.#label(kill, 'Kill', node.name, isKnown && exists);
    const log = this.#logs.get(node.name) ?? { entries: [], commit: 0, discarded: 0 };
    const end = this.#endOf(node.name);
    cells.setAttribute('aria-label', `Log of ${node.name}: last index ${end}, committed up to ${log.commit}`);
    const note = `Its log ${node.state === 'running' ? 'ends' : 'was last seen'} at index ${end}, before these entries.`;
    this.#show(cells, end > 0 && end < indexes[0]
      ? [[note, () => element('li', 'note', note)]]
      : indexes.map(index => this.#cellOf(node.name, log, index)));
  }

  /** Returns a key that changes with the cell's looks, and a function that creates the cell. */
  #cellOf(name, log, index) {
    const entry = log.entries.find(each => each.index === index);
    if (!entry) {
      const kind = index <= log.discarded ? 'entry snapshot' : 'empty';
      return [`${index} ${kind}`, () => element('li', kind)];
    }

    const looks = `entry term-${entry.term % 8}${index <= log.commit ? ' committed' : ''}`;
    return [`${index} ${entry.term} ${looks} ${entry.label}`, () => {
      const button = element('button', looks, element('span', '', entry.label));
      button.type = 'button';
      button.title = entry.text;
      button.dataset.index = index;
      button.addEventListener('click', () => {
        this.#chosen = { name, entry, isCommitted: false };
        this.#plan();
      });
      return element('li', '', button);
    }];
  }

  #drawDetails() {
    if (!this.#chosen) {
      return;
    }

    const { name, entry } = this.#chosen;
    const log = this.#logs.get(name);
    const current = log?.entries.find(each => each.index === entry.index);
    const isHeld = current?.term === entry.term;
    const isGone = !isHeld && (current || this.#endOf(name) < entry.index);
    this.#chosen.isCommitted ||= isHeld && entry.index <= log.commit;
    const open = isGone ? `, which ${name} no longer has` : isHeld ? `, not known to ${name} to be committed` : '';
    const state = this.#chosen.isCommitted ? ', committed' : open;
    setText(this.#details, `Entry ${entry.index} of term ${entry.term}${state}: ${entry.text}`);
  }

  #label(button, word, name, isEnabled) {
    setText(button, word);
    button.dataset.action = word.toLowerCase();
    button.ariaDisabled = `${!isEnabled}`;
    button.setAttribute('aria-label', `${word} ${name}`);
  }

  /** Replaces only the items that have changed, and keeps the keyboard's focus on its entry. */
  #show(list, items) {
    const old = new Map([...list.children].map(child => [child.dataset.key, child]));
    if (items.length === old.size && items.every(([key]) => old.has(key))) {
      return;
    }

    const focused = list.contains(document.activeElement) ? document.activeElement.dataset.index : undefined;
    list.replaceChildren(...items.map(([key, create]) => {
      const item = old.get(key) ?? create();
      item.dataset.key = key;
      return item;
    }));
    list.querySelector(`[data-index="${focused}"]`)?.focus({ preventScroll: true });
  }
}

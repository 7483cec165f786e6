// One row per server's log, aligned by index.

import { answers, describe } from './words.js';

const columnWidth = 66;

function element(name, className, ...children) {
  const made = document.createElement(name);
  made.className = className;
  made.append(...children);
  return made;
}

export class Logs {
  #rows = new Map();
  #head = element('ol', 'cells head');
  #nodes = [];
  #isDue = false;
  #canPause;

  /** @param act is called with a node name and an action. */
  constructor(root, names, canPause, act) {
    this.#canPause = canPause;
    const head = element('div', 'row head', element('div', 'who', 'Index'), this.#head);
    head.setAttribute('aria-hidden', 'true');
    root.replaceChildren(head, ...names.map(name => this.#addRow(name, act)));
    new ResizeObserver(() => this.#plan()).observe(this.#head);
  }

  update(nodes) {
    this.#nodes = nodes;
    this.#plan();
  }

  #addRow(name, act) {
    const [state, cells] = [element('span', 'state'), element('ol', 'cells')];
    const [pause, kill] = [element('button', ''), element('button', '')];
    for (const button of [pause, kill]) {
      button.type = 'button';
      button.addEventListener('click', () => button.ariaDisabled === 'true' || act(name, button.dataset.action));
    }

    const row = element(
      'div', 'row', element('div', 'who', element('strong', '', name), state), cells, element('div', 'actions', pause, kill));
    this.#rows.set(name, { row, state, cells, pause, kill });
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
    const last = Math.max(fitting, ...this.#nodes.map(node => node.server?.lastIndex ?? 0));
    const indexes = Array.from({ length: fitting }, (_, i) => last - fitting + 1 + i);
    this.#show(this.#head, indexes.join(), () => indexes.map(index => element('li', '', `${index}`)));
    this.#nodes.forEach(node => this.#drawRow(node, indexes));
  }

  #drawRow(node, indexes) {
    const { row, state, cells, pause, kill } = this.#rows.get(node.name);
    const isPaused = node.state === 'paused';
    const runs = isPaused || node.state === 'running';
    row.classList.toggle('away', !answers(node));
    row.classList.toggle('leads', answers(node) && node.server.role === 'Leader');
    state.textContent = describe(node);

    // "Start" does not replace "Kill", so a double click cannot restart the node.
    this.#label(pause, !runs ? 'Start' : isPaused ? 'Continue' : 'Pause', node.name, !runs || this.#canPause);
    this.#label(kill, 'Kill', node.name, runs);
    const commit = node.server?.commit ?? 0;
    const entries = new Map((node.log ?? []).map(entry => [entry.index, entry]));
    const first = node.log?.[0]?.index ?? Infinity;
    const isBehindSnapshot = index => index < first && index <= commit;
    const seen = `${commit} ${indexes[0]} ${indexes.length} ${node.log?.map(entry => `${entry.index}.${entry.term}`).join()}`;
    cells.setAttribute('aria-label', `Log of ${node.name}: last index ${node.server?.lastIndex ?? 0}, committed up to ${commit}`);
    this.#show(cells, seen, () => indexes.map(index => this.#cellOf(entries.get(index), index <= commit, isBehindSnapshot(index))));
  }

  #cellOf(entry, isCommitted, isInSnapshot) {
    if (!entry) {
      const empty = element('li', isInSnapshot ? 'entry snapshot' : 'empty');
      empty.title = isInSnapshot ? 'In the snapshot' : '';
      return empty;
    }

    const cell = element('li', `entry term-${entry.term % 8}${isCommitted ? ' committed' : ''}`, element('span', '', entry.text));
    cell.title = `Entry ${entry.index} of term ${entry.term}: ${entry.text}. ${isCommitted ? 'Committed.' : 'Not known to be committed.'}`;
    return cell;
  }

  #label(button, word, name, isEnabled) {
    button.textContent = word;
    button.dataset.action = word.toLowerCase();
    button.ariaDisabled = `${!isEnabled}`;
    button.setAttribute('aria-label', `${word} ${name}`);
  }

  #show(list, key, items) {
    if (list.dataset.key !== key) {
      list.dataset.key = key;
      list.replaceChildren(...items());
    }
  }
}

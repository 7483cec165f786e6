// Draws the servers on a ring, their links, and the messages in flight.

const radius = 49;
const margin = radius + 12;
const flightAtFullSpeed = 350;
const offset = 8;
const svgNamespace = 'http://www.w3.org/2000/svg';

function svg(name, attributes = {}, parent = undefined) {
  const element = document.createElementNS(svgNamespace, name);
  for (const [key, value] of Object.entries(attributes)) {
    element.setAttribute(key, value);
  }

  parent?.append(element);
  return element;
}

/** Returns the server positions and the size of their bounding box. */
function arrange(count) {
  const [across, down] = count > 5 ? [250, 210] : [240, count === 3 ? 185 : 140];
  const places = Array.from({ length: count }, (_, i) => {
    const angle = (2 * Math.PI * i) / count - Math.PI / 2;
    return { x: Math.cos(angle) * across, y: Math.sin(angle) * down };
  });
  const [xs, ys] = [places.map(place => place.x), places.map(place => place.y)];
  const [left, top] = [Math.min(...xs) - margin, Math.min(...ys) - margin];
  return {
    places: places.map(({ x, y }) => ({ x: x - left, y: y - top })),
    size: { width: Math.max(...xs) + margin - left, height: Math.max(...ys) + margin - top },
  };
}

export class Ring {
  #time;
  #places = new Map();
  #servers = new Map();
  #links = new Map();
  #flights = new Set();
  #lastDrawn = new Map();
  #messages;
  #isCalm = matchMedia('(prefers-reduced-motion: reduce)');

  /** @param toggleLink is called with two node names and whether to cut their link. */
  constructor(element, names, time, toggleLink) {
    this.#time = time;
    const { places, size } = arrange(names.length);
    const frame = { viewBox: `0 0 ${size.width} ${size.height}`, 'aria-hidden': 'true' };
    const drawing = svg('svg', frame);
    this.#messages = svg('svg', { ...frame, class: 'messages' });
    names.forEach((name, i) => this.#places.set(name, places[i]));
    element.style.aspectRatio = `${size.width} / ${size.height}`;
    element.style.maxWidth = `${size.width}px`;
    element.classList.toggle('many', names.length > 5);
    element.replaceChildren(drawing);
    names.forEach((one, i) => names.slice(i + 1).forEach(other => this.#addLink(element, drawing, size, [one, other], toggleLink)));
    names.forEach(name => this.#addServer(drawing, name));
    element.append(this.#messages);
    requestAnimationFrame(() => this.#draw());
  }

  update(node) {
    const server = this.#servers.get(node.name);
    const isShown = node.state === 'running' && node.role !== 'removed';
    server.role.textContent = node.role;
    server.term.textContent = node.term == null ? '' : `term ${node.term}`;
    server.group.setAttribute('class', `server ${isShown ? `term-${node.term % 8}` : 'away'}${node.role === 'leader' ? ' leader' : ''}`);
    server.campaigns = ['follower', 'pre-candidate', 'candidate'].includes(node.role);
  }

  setTimer(name, untilElection, electionTimeout) {
    this.#servers.get(name).wait = { until: this.#time.now + untilElection, whole: electionTimeout };
  }

  updateLinks(cut) {
    for (const [key, link] of this.#links) {
      link.isCut = cut.some(([a, b]) => key === `${a} ${b}`);
      link.line.classList.toggle('cut', link.isCut);
      link.button.classList.toggle('cut', link.isCut);
      link.button.firstChild.textContent = link.isCut ? 'Heal link' : 'Cut link';
      link.button.title = `${link.isCut ? 'Heal' : 'Cut'} link between ${link.names}`;
      link.button.setAttribute('aria-label', link.button.title);
    }
  }

  send(from, { to, kind, refuses }, transit, arrives) {
    const key = `${from} ${to} ${kind}`;
    const isReal = this.#time.isReal;
    const isOneOfMany = isReal && this.#time.now - this.#lastDrawn.get(key) < flightAtFullSpeed;
    if (document.hidden || this.#isCalm.matches || !this.#places.has(to) || isOneOfMany) {
      return;
    }

    this.#lastDrawn.set(key, this.#time.now);
    const isCut = (this.#links.get(`${from} ${to}`) ?? this.#links.get(`${to} ${from}`)).isCut;
    const isReply = kind.endsWith('reply');
    this.#flights.add({
      dot: svg('circle', { r: 6, class: `dot ${kind}${isReply ? ' reply' : ''}${refuses ? ' refusal' : ''}` }, this.#messages),
      from: this.#places.get(from),
      to: this.#places.get(to),
      begun: this.#time.now,
      lasts: isReal ? flightAtFullSpeed : transit,
      end: isCut ? 0.5 : 1,
      isLost: isCut || !arrives,
    });
  }

  clear() {
    this.#flights.forEach(flight => flight.dot.remove());
    this.#flights.clear();
    this.#lastDrawn.clear();
  }

  #addLink(element, drawing, size, [one, other], toggleLink) {
    const [a, b] = [this.#places.get(one), this.#places.get(other)];
    const line = svg('line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: 'link' }, drawing);
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'link-button';
    button.append(document.createElement('span'));

    // Offset the buttons of links that cross at the center, so they do not overlap.
    const crosses = Math.hypot((a.x + b.x - size.width) / 2, (a.y + b.y - size.height) / 2) < 1;
    const part = crosses ? 0.36 : 0.5;
    button.style.left = `${((a.x + (b.x - a.x) * part) / size.width) * 100}%`;
    button.style.top = `${((a.y + (b.y - a.y) * part) / size.height) * 100}%`;
    const link = { line, button, isCut: false, names: `${one} and ${other}` };

    // The first click of a double click has changed what the button does.
    button.addEventListener('click', event => event.detail > 1 || toggleLink(one, other, !link.isCut));
    element.append(button);
    this.#links.set(`${one} ${other}`, link);
  }

  #addServer(drawing, name) {
    const { x, y } = this.#places.get(name);
    const group = svg('g', { transform: `translate(${x} ${y})`, class: 'server away' }, drawing);
    svg('circle', { r: radius, class: 'body' }, group);
    const arc = svg('circle', { r: radius + 5, class: 'timer', pathLength: 100, transform: 'rotate(-90)' }, group);
    svg('text', { y: -10, class: 'name' }, group).textContent = name;
    const role = svg('text', { y: 8 }, group);
    const term = svg('text', { y: 25 }, group);
    this.#servers.set(name, { group, arc, role, term });
  }

  #draw() {
    const now = this.#time.now;
    for (const { arc, wait, campaigns } of this.#servers.values()) {
      const left = wait && campaigns ? Math.max(0, Math.min(1, (wait.until - now) / wait.whole)) * 100 : 0;
      arc.setAttribute('stroke-dasharray', `${left} 200`);
    }

    for (const flight of this.#flights) {
      this.#move(flight, (now - flight.begun) / flight.lasts);
    }

    requestAnimationFrame(() => this.#draw());
  }

  #move(flight, part) {
    const over = flight.isLost ? flight.end + 0.25 : flight.end;
    if (part >= over) {
      flight.dot.remove();
      this.#flights.delete(flight);
      return;
    }

    // Each direction uses its own side of the link and ends at the edge of the server.
    const { from, to, dot } = flight;
    const [dx, dy] = [to.x - from.x, to.y - from.y];
    const length = Math.hypot(dx, dy);
    const along = radius + (length - 2 * radius) * Math.min(part, flight.end);
    dot.setAttribute('cx', from.x + (dx * along - dy * offset) / length);
    dot.setAttribute('cy', from.y + (dy * along + dx * offset) / length);
    dot.setAttribute('opacity', part > flight.end ? 1 - (part - flight.end) / 0.25 : 1);
  }
}

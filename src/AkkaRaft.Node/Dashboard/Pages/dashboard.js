// Renders the cluster's event stream and posts the user's actions.

import { Logs } from './logs.js';
import { Ring } from './ring.js';
import { ClusterTime } from './time.js';
import { answers, headline, leaderOf, roleChange, stateChange } from './words.js';

const silentAfter = 1500;
const gone = 'The cluster does not answer: ./run-cluster.sh has exited or is still starting.';
const mostLines = 60;
const by = id => document.getElementById(id);
const time = new ClusterTime();
const nodes = new Map();
let cluster;
let isConnected = true;
let ring;
let logs;

function tell(text, isError = false) {
  const line = document.createElement('li');
  const at = document.createElement('time');
  at.textContent = new Date().toLocaleTimeString([], { hour12: false });
  line.append(at, ` ${text}`);
  line.classList.toggle('error', isError);
  by('happened').prepend(line);
  while (by('happened').children.length > mostLines) {
    by('happened').lastChild.remove();
  }
}

async function post(path, body = undefined) {
  try {
    const answer = await fetch(path, { method: 'POST', body: body && JSON.stringify(body) });
    if (!answer.ok) {
      tell(await answer.text(), true);
    }

    return answer.ok;
  } catch {
    tell(gone, true);
    return false;
  }
}

function show(node = undefined) {
  const all = [...nodes.values()];
  (node ? [node] : all).forEach(each => ring.update(each));
  logs.update(all);
  const words = isConnected ? headline(all, cluster.speed) : gone;
  if (by('headline').textContent !== words) {
    by('headline').textContent = words;
    document.title = `${words.split(/[.:]/)[0]} · AkkaRaft`;
  }
}

/** Another page or a script may have changed the speed. */
function showSpeed() {
  document.querySelectorAll('input[name=speed]').forEach(input => {
    input.checked = Number(input.value) === cluster.speed;
  });
}

function begin(first) {
  const names = first.nodes.map(node => node.name);
  first.nodes.forEach(node => nodes.set(node.name, { ...node, seenAt: performance.now() }));
  ring = new Ring(by('ring'), names, time, (one, other, cut) => post(`links/${one}/${other}/${cut ? 'cut' : 'heal'}`));
  logs = new Logs(by('logs'), names, first.canPause, (name, action) => post(`nodes/${name}/${action}`));
  by('proposal').elements.node.append(...names.map(name => new Option(name, name)));
}

function onCluster(next) {
  const before = cluster;
  cluster = next;
  isConnected = true;
  if (!before) {
    begin(next);
  } else if (next.nodes.map(node => node.name).join() !== [...nodes.keys()].join()) {
    location.reload();
    return;
  }

  for (const { name, state, lastOutput } of next.nodes) {
    const node = nodes.get(name);
    if (node.state !== state) {
      const was = node.state;
      Object.assign(node, { state, lastOutput, seenAt: performance.now(), isSilent: false });
      if (was === 'killed' || was === 'ended') {
        node.server = undefined;
      }

      tell(stateChange(node, was), state === 'ended');
    }
  }

  const key = link => link.join(' and ');
  const [cutBefore, cutNow] = [(before?.cut ?? []).map(key), next.cut.map(key)];
  cutNow.filter(link => !cutBefore.includes(link)).forEach(link => tell(`The link between ${link} is cut.`));
  cutBefore.filter(link => !cutNow.includes(link)).forEach(link => tell(`The link between ${link} is healed.`));
  if (next.speed !== (before?.speed ?? 1)) {
    time.run(next.speed);
    ring.clear();
  }

  showSpeed();
  ring.updateLinks(next.cut);
  show();
}

function onNode({ name, view }) {
  const node = nodes.get(name);
  Object.assign(node, { seenAt: performance.now(), isSilent: false });
  view.outcomes.forEach(outcome => tell(outcome));
  if (view.server) {
    const before = node.server;
    Object.assign(node, { server: view.server, log: view.log ?? node.log });
    const words = answers(node) && roleChange(node, before);
    if (words) {
      tell(words);
    }

    view.sent.forEach(message => ring.send(name, message, view.server.transit, answers(nodes.get(message.to) ?? {})));
  }

  show(node);
}

function lookForSilence() {
  for (const node of nodes.values()) {
    if (node.state === 'running' && !node.isSilent && performance.now() - node.seenAt > silentAfter) {
      node.isSilent = true;
      show(node);
    }
  }
}

const events = new EventSource('events');
events.addEventListener('cluster', event => onCluster(JSON.parse(event.data)));
events.addEventListener('node', event => onNode(JSON.parse(event.data)));
events.addEventListener('step', event => {
  const { speed, milliseconds } = JSON.parse(event.data);
  time.run(speed, milliseconds);
});
events.addEventListener('error', () => {
  isConnected = false;
  if (events.readyState === EventSource.CLOSED && cluster) {
    // The dashboard refused to reconnect. A reload clears the page and shows why.
    location.reload();
  } else if (cluster) {
    show();
  }
});
setInterval(lookForSilence, 250);

by('time').addEventListener('change', async event => {
  if (!await post('time', { value: Number(event.target.value) })) {
    showSpeed();
  }
});
by('step').addEventListener('click', () => post('time/step'));
by('proposal').addEventListener('submit', async event => {
  event.preventDefault();
  const { key, value, node } = event.target.elements;
  const all = [...nodes.values()];
  const asked = node.value || (leaderOf(all) ?? all.find(answers) ?? all[0]).name;
  if (await post(`nodes/${asked}/proposals`, { key: key.value, value: value.value }) && /^\d{1,9}$/.test(value.value)) {
    value.value = Number(value.value) + 1;
  }
});

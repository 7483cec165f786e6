// Renders the cluster's events and posts the user's actions. The dashboard's process decides what is true, and has the words for it.

import { connect } from './connection.js';
import { Happened } from './happened.js';
import { Logs } from './logs.js';
import { Ring } from './ring.js';
import { ClusterTime } from './time.js';

const gone = 'The dashboard does not answer, so the state of the cluster is unknown.';
const by = id => document.getElementById(id);
const time = new ClusterTime();
const happened = new Happened(by('happened'));
const form = by('proposal');
let cluster;
let ring;
let logs;

/** This page's last proposal, until it is committed. */
let proposed;

const complain = text => happened.add({ text, isError: true });

/** Returns the response, or undefined if there is none. */
async function post(path, body = undefined, failure = gone) {
  try {
    const answer = await fetch(path, { method: 'POST', body });

    // A refused proposal already has its line.
    if (!answer.ok && !answer.headers.has('Proposal-Id')) {
      complain(await answer.text());
    }

    return answer;
  } catch {
    complain(failure);
    return undefined;
  }
}

function show(headline, nodes) {
  nodes.forEach(node => ring.update(node));
  logs.update(nodes);
  if (by('headline').textContent !== headline) {
    by('headline').textContent = headline;
    document.title = `${headline.split(/[.:,]/)[0]} · AkkaRaft`;
  }
}

/** Another page or a script may have changed the speed. */
function showSpeed() {
  document.querySelectorAll('input[name=speed]').forEach(input => {
    input.checked = Number(input.value) === cluster?.speed;
  });
}

function begin(first) {
  const names = first.nodes.map(node => node.name);
  ring = new Ring(by('ring'), names, time, (one, other, cut) => post(`links/${one}/${other}/${cut ? 'cut' : 'heal'}`));
  logs = new Logs(by('logs'), by('entry'), names, first.canPause, (name, action) => post(`nodes/${name}/${action}`));
  form.elements.node.append(...names.map(name => new Option(name, name)));
  happened.maxLines = first.limits.lines;
}

function onCluster(next) {
  const before = cluster;
  cluster = next;
  if (!before) {
    begin(next);
  } else if (next.nodes.length !== before.nodes.length) {
    location.reload();
    return;
  }

  if (next.speed !== (before?.speed ?? 1)) {
    time.run(next.speed);
    ring.clear();
  }

  showSpeed();
  ring.updateLinks(next.cut);
  show(next.headline, next.nodes);
}

function onNode({ name, untilElection, electionTimeout, transit, sent }) {
  ring.setTimer(name, untilElection, electionTimeout);
  const runs = to => cluster.nodes.some(node => node.name === to && node.state === 'running');
  sent.forEach(message => ring.send(name, message, transit, runs(message.to)));
}

function onLost() {
  if (!cluster) {
    by('headline').textContent = gone;
    return;
  }

  const [headline, role, description] = cluster.isStopping
    ? ['The cluster has stopped.', 'stopped', 'has stopped']
    : [gone, 'unknown', 'is in an unknown state'];
  ring.clear();
  show(headline, cluster.nodes.map(node => ({ ...node, state: 'unknown', role, description, lag: null })));
}

/** Counts the value up for the next proposal. After any other outcome it stays, so that a retry sends the same. */
function countUpIfCommitted() {
  if (proposed && happened.outcomeOf(proposed.id) === 'committed') {
    const { value } = form.elements;
    if (value.value === proposed.value && /^(0|[1-9]\d{0,8})$/.test(value.value)) {
      value.value = Number(value.value) + 1;
    }

    proposed = undefined;
  }
}

async function propose() {
  const { key, value, node } = form.elements;
  const write = { key: key.value, value: value.value };
  const body = JSON.stringify(write);
  const name = write.key.length > 40 ? `${write.key.slice(0, 40)}…` : write.key;
  if (new Blob([body]).size > cluster.limits.bodyBytes) {
    happened.add({ text: `Rejected: the write of ${name}. ${cluster.limits.tooLarge}`, isError: true, outcome: 'rejected' });
    return;
  }

  const failure = `Unknown: the write of ${name}. The dashboard does not answer.`;
  const answer = await post(`nodes/${node.value || cluster.preferred}/proposals`, body, failure);
  if (answer?.ok) {
    proposed = { id: answer.headers.get('Proposal-Id'), value: write.value };
    countUpIfCommitted();
  }
}

const handlers = {
  // All of the state follows, possibly that of a new cluster.
  connected: () => {
    happened.clear();
    logs?.clear();
    proposed = undefined;
  },
  cluster: onCluster,
  node: onNode,
  log: log => logs.setLog(log),
  step: ({ speed, milliseconds }) => time.run(speed, milliseconds),
  happened: line => {
    happened.add(line);
    countUpIfCommitted();
  },
};
connect((event, data) => handlers[event]?.(data), onLost);

by('time').addEventListener('change', async event => {
  if (!(await post('time', JSON.stringify({ value: Number(event.target.value) })))?.ok) {
    showSpeed();
  }
});
by('step').addEventListener('click', () => post('time/step'));
form.addEventListener('submit', event => {
  event.preventDefault();
  if (cluster) {
    propose();
  }
});

// The fields are text areas, because an input would turn a pasted line break into a space. Enter still submits.
form.addEventListener('keydown', event => {
  if (event.key === 'Enter' && !event.shiftKey && !event.isComposing && event.target.matches('textarea')) {
    event.preventDefault();
    form.requestSubmit();
  }
});

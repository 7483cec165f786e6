// The page's status messages.

const roles = { Follower: 'follower', PreCandidate: 'pre-candidate', Candidate: 'candidate', Leader: 'leader' };

export function roleOf(node) {
  return node.state !== 'running' ? node.state : node.isSilent ? 'no answer' : node.server ? roles[node.server.role] : 'starting';
}

export const answers = node => node.state === 'running' && !node.isSilent && node.server != null;

export const leaderOf = nodes =>
  nodes.filter(node => answers(node) && node.server.role === 'Leader').sort((a, b) => b.server.term - a.server.term)[0];

export function headline(nodes, speed) {
  const up = nodes.filter(answers);
  const latest = up.reduce((best, node) => (best && best.server.term >= node.server.term ? best : node), undefined);
  if (!latest) {
    return 'No server answers.';
  }

  const voters = latest.server.voters;
  const answering = up.filter(node => voters.includes(node.name)).length;
  const majority = Math.floor(voters.length / 2) + 1;
  const count = `${answering} of ${voters.length} servers ${answering === 1 ? 'answers' : 'answer'}`;
  const leader = leaderOf(nodes);
  const standing = speed === 0 ? ' Time stands still.' : '';
  if (answering < majority) {
    return `No quorum: ${count}, and ${majority} are needed. Writes wait.${standing}`;
  }

  return leader
    ? `${leader.name} leads in term ${leader.server.term}. ${count}.${standing}`
    : `No leader in term ${latest.server.term}. ${count}: an election follows.${standing}`;
}

export function describe(node) {
  const { server } = node;
  if (!answers(node)) {
    const why = { killed: 'was killed', ended: 'has ended', paused: 'is paused' }[node.state];
    return why ?? (node.isSilent ? 'does not answer' : 'is starting');
  }

  const vote = server.votedFor ? `voted for ${server.votedFor}` : 'has no leader';

  switch (server.role) {
    case 'Leader':
      return `leads in term ${server.term}`;
    case 'Candidate':
      return `campaigns in term ${server.term}`;
    case 'PreCandidate':
      return `is a pre-candidate in term ${server.term}`;
    default:
      return `${server.leader ? `follows ${server.leader}` : vote} in term ${server.term}`;
  }
}

/** Returns undefined if the change is not worth reporting. */
export function roleChange(node, before) {
  const { server } = node;
  if (before?.role === server.role && before.term === server.term) {
    return undefined;
  }

  switch (server.role) {
    case 'Leader':
      return `${node.name} leads in term ${server.term}.`;
    case 'Candidate':
      return `${node.name} campaigns in term ${server.term}.`;
    case 'PreCandidate':
      return before?.role === 'PreCandidate' ? undefined : `${node.name} has no leader and starts a pre-vote.`;
    default:
      return before?.role === 'Leader' ? `${node.name} is no longer the leader.` : undefined;
  }
}

export const stateChange = (node, before) =>
  ({
    killed: `${node.name} was killed.`,
    ended: `${node.name} exited: ${node.lastOutput}`,
    paused: `${node.name} was paused.`,
    running: `${node.name} ${before === 'paused' ? 'resumes' : 'starts'}.`,
  })[node.state];

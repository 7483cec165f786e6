"""Runs etcdctl_commands.py against AkkaRaft and against an etcd 3.4 that it starts, and compares output and exit codes.

Usage: compare_etcdctl.py CLIENT_URLS PEER_URLS FREE_PORTS, each separated by commas.
The URLs are those of four empty nodes: the members node1 to node3, and node4, which waits to join. etcd needs eight ports.
"""
import contextlib
import difflib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from etcdctl_commands import KNOWN_DIFFERENCES, SECTIONS

TIMEOUT = 60

# What differs between two runs of etcd itself, and the version. A zero or a missing number still counts as a difference.
NOISE = [
    (r'"ts":[^,]*,|"target":"[^"]*",', ''),
    (r'(?m)^\d{4}-\d\d-\d\d \S+ ', ''),
    (r'(?i)("(raft_?term|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse|hash)" ?: ?)[1-9]\d*', r'\1N'),
    (r'(?i)(remaining\(|"ttl" ?: ?)[6-8]\d\d\b', r'\1N'),
    (r'\d+\.\d+[µm]?s\b|(?<="took":)[\d.]+', 'TIME'),
    (r'\b[\d.]+ [kM]?B\b', 'SIZE'),
    (r'(?s)\[signal SIG.*|goroutine \d+ .*', 'STACK'),
    (r'\b3\.(4\.\d+|5\.30)\b', 'VERSION'),
    (r'-{3,}', '---'),
    (r' +(?=[|<])', ' '),
    (r'\| +', '| '),
]


def wait_for(what, condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what())
        time.sleep(0.05)


class Command:
    """A running etcdctl."""

    def __init__(self, cluster, line, stdin=''):
        self.cluster, self.title = cluster, line + (f' <<< {stdin!r}' if stdin else '')
        self.files = [pathlib.Path(tempfile.mkdtemp(dir=cluster.folder), name) for name in ('out', 'err')]
        arguments = shlex.split(line.format(**cluster.names))
        endpoints = [] if '--endpoints' in line else ['--endpoints', cluster.clients[0]]
        with self.files[0].open('w') as out, self.files[1].open('w') as err:
            self.process = cluster.spawn(['etcdctl', '--dial-timeout=30s', '--command-timeout=30s', *endpoints, *arguments], out, err)
        self.process.stdin.write(stdin.encode())
        self.process.stdin.flush()

    def output(self, stream=0):
        return self.files[stream].read_text('utf-8', 'backslashreplace')

    def printed(self, text):
        wait_for(lambda: f'{self.title} did not print {text}: {self.output()}{self.output(1)}', lambda: text in self.output())
        return self

    def wait(self):
        self.process.stdin.close()
        return self.process.wait(TIMEOUT)

    def interrupt(self):
        self.process.terminate()
        self.process.wait(TIMEOUT)
        self.record()

    def record(self, unordered=False, ignore=None):
        self.wait()
        self.cluster.recorded.append((self, unordered, ignore))
        return self.output()


class Cluster(contextlib.ExitStack):
    def __init__(self, clients, peers, is_etcd):
        super().__init__()
        self.clients, self.peers, self.is_etcd = clients, peers, is_etcd
        self.folder = self.enter_context(tempfile.TemporaryDirectory(prefix='akkaraft-'))
        self.recorded, self.names, self.aliases = [], {}, {}
        for number, (client, peer) in enumerate(zip(clients, peers), 1):
            self.names |= {f'url{number}': client, f'peer{number}': peer}
            self.aliases |= {client: f'url{number}', peer: f'peer{number}'}

    def spawn(self, command, out=subprocess.DEVNULL, err=subprocess.DEVNULL):
        environment = {'PATH': os.environ['PATH'], 'ETCD_UNSUPPORTED_ARCH': 'arm64'}
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=err, cwd=self.folder, env=environment)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def start_member(self, number):
        """AkkaRaft's nodes are running already."""
        if self.is_etcd:
            client, peer = self.clients[number - 1], self.peers[number - 1]
            members = ','.join(f'node{n}={url}' for n, url in enumerate(self.peers[:max(3, number)], 1))
            self.spawn(['etcd', f'--name=node{number}', f'--listen-client-urls={client}', f'--advertise-client-urls={client}',
                        f'--listen-peer-urls={peer}', f'--initial-advertise-peer-urls={peer}', f'--initial-cluster={members}',
                        '--initial-cluster-state=' + ('existing' if number > 3 else 'new'), '--election-timeout=3000', '--bcrypt-cost=4'])

    def name(self, name, number):
        """Names an id that the server chose, for later commands and in all output."""
        self.names[name] = f'{number:x}'
        self.aliases |= {format(number, style): name for style in ('d', '016x', 'x')}

    def start(self, line, stdin=''):
        return Command(self, line, stdin)

    def run(self, line, stdin='', **options):
        return self.start(line, stdin).record(**options)

    def each(self, lines):
        for line in re.split(r'[;\n]', lines.strip()):
            self.run(line.strip())

    def retry(self, line, until=lambda output: True):
        """Repeats a command until it succeeds, and does not record it."""
        tries = []

        def succeeds():
            tries.append(self.start(line))
            return tries[-1].wait() == 0 and until(tries[-1].output())

        wait_for(lambda: f'{line} did not succeed: {tries[-1].output()}{tries[-1].output(1)}', succeeds)
        return tries[-1]

    def ask(self, line):
        return json.loads(self.retry(line + ' -w json').output())

    def normalize(self, text, unordered, ignore):
        for value, name in self.aliases.items():
            text = re.sub(rf'(?<!\w){re.escape(value)}\b', f'<{name}>', text)
        for pattern, replacement in NOISE + ([(ignore, '*')] if ignore else []):
            text = re.sub(pattern, replacement, text)
        return '\n'.join(sorted(re.split(r'\n|\[{|},{|}]', text))) if unordered else text

    def transcript(self):
        for section in SECTIONS:
            section(self)
        return [(command.title, f'exit {command.process.returncode}\n{self.normalize(command.output(), *options)}\n'
                                f'stderr:\n{self.normalize(command.output(1), *options)}') for command, *options in self.recorded]


def commands_not_run(titles):
    usage = subprocess.check_output(['etcdctl', '--help'], text=True).split('COMMANDS:')[1].split('OPTIONS:')[0]
    commands = [line.split('\t')[1].strip() for line in usage.splitlines() if line.strip()]
    return [f'Not run: {command}' for command in commands if not any(title.startswith(command) for title in titles)]


def main(clients, peers, ports):
    urls = [f'http://127.0.0.1:{port}' for port in ports]
    with Cluster(urls[:4], urls[4:], True) as etcd, Cluster(clients, peers, False) as akkaraft, ThreadPoolExecutor() as pool:
        expected, actual = pool.map(Cluster.transcript, [etcd, akkaraft])
    problems, known = commands_not_run([title for title, _ in actual]), set()
    for (title, theirs), (_, ours) in zip(expected, actual, strict=True):
        if theirs == ours:
            continue
        if title in KNOWN_DIFFERENCES and re.search(KNOWN_DIFFERENCES[title], ours, re.DOTALL):
            known.add(title)
        else:
            problems += difflib.unified_diff(theirs.split('\n'), ours.split('\n'), f'etcd: {title}', 'AkkaRaft', lineterm='', n=1)
    problems += [f'Does not differ as listed: {title}' for title in KNOWN_DIFFERENCES.keys() - known]
    print(f'{len(actual)} commands, {len(known)} known differences', *problems, sep='\n')
    return 1 if problems else 0


if __name__ == '__main__':
    sys.exit(main(*(argument.split(',') for argument in sys.argv[1:])) if len(sys.argv) == 4 else __doc__)

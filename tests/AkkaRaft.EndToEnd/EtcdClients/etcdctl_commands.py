"""The commands that compare_etcdctl.py runs. Each section builds on the ones before it."""
import json
import re
import urllib.request

# What AkkaRaft's result must match instead. docs/guide/etcd.md explains the differences.
KNOWN_DIFFERENCES = {
    'snapshot status saved': '^exit 1.*Error: (file size too small|invalid database)',
    'snapshot restore saved': '^exit 2.*cannot open database',
    'get a --user certified:p': '^exit 2.*invalid user ID or password',
    'defrag --user u:p': '^exit 1.*etcdserver: permission denied',

    # As in newer versions of etcd.
    'alarm list -w json': '^exit 0.*"header"',
    'alarm list -w fields': '^exit 0.*"Revision"',
    'role get root --user root:secret': '^exit 0.*open ended.*open ended',

    # Without a user, while authentication is on.
    'lease timetolive 5': '^exit 2.*user name is empty',
    'lease keep-alive --once {lease}': '^exit 2.*user name is empty',
    'alarm list -w simple': '^exit 1.*user name is empty',
    'member list --write-out simple': '^exit 1.*user name is empty',
    'compaction 1': '^exit 1.*user name is empty',
}

FORMATS = ['', ' -w json', ' -w fields']


def in_all_formats(c, lines):
    for style in FORMATS:
        c.each(re.sub(r'[;\n]|$', style + r'\g<0>', lines.strip()))


def lead(c, node):
    c.retry('move-leader {%s} --endpoints {url1},{url2},{url3}' % node)
    wait_for_leader(c, node)


def wait_for_leader(c, node):
    c.retry('endpoint status --cluster -w json', lambda output: output.count(f'"leader":{int(c.names[node], 16)}') == 3)


def next_revision(c):
    c.names['revision'] = c.ask('get none')['header']['revision'] + 1


def start(c):
    for number in 1, 2, 3:
        c.start_member(number)
    c.retry('member list', lambda output: all(url in output for url in c.clients[:3]))
    listed = c.ask('member list')
    c.name('cluster', listed['header']['cluster_id'])
    for member in listed['members']:
        c.name(member['name'], member['ID'])

    # Commands go to node1. An AkkaRaft follower has to respond like etcd's leader.
    lead(c, 'node1' if c.is_etcd else 'node2')
    c.each('version; help; migrate; completion bash; completion fish; completion powershell; completion zsh')


def keys(c):
    in_all_formats(c, '''
        get a; put a 3; put b 1; put c 2; put a 4 --prev-kv; put b --ignore-value; put ü ""; get a; get a c; get "" --prefix
        get b --from-key --limit 1; get a --rev 2; get a z --keys-only; del none; del a --prev-kv; del "" --prefix --prev-kv''')
    c.run('put b', 'two\nlines\0')
    c.each('''
        put c 1; put a 2; put c 0; get b --hex; get a --print-value-only; get a --consistency s; get a -w table; get; get ""; put "" 1
        get a --rev 1000; get z a; put none --ignore-value; put none 1 --ignore-lease; put a 1 --lease 5; del ""; del x z
        del x --from-key''')
    for target in 'KEY', 'VALUE', 'CREATE', 'MODIFY', 'VERSION':
        c.each(f'get a z --sort-by {target}; get a z --sort-by {target} --order DESCEND --limit 2')


def transactions(c):
    for style in FORMATS:
        c.run('txn' + style, 'value("a") = "2"\nmod("a") > "1"\n\nget t\nput t 1\nget t\ndel none\n\nget a\n\n')
        c.run('txn' + style, 'create("t") = "0"\n\nput t 2\n\nget a z\ndel t\n\n')
    c.run('txn -i', 'version("a") < "2"\n\nget a\n\n\n')
    c.run('txn', '\nput t 1\nput t 2\n\n\n')
    c.run('txn', '\n' + 'get a\n' * 129 + '\n\n')


def leases(c):
    for style, pattern, base in zip(FORMATS, [r'lease (\w+)', r'"ID":(\d+)', r'"ID" : (\d+)'], [16, 10, 10]):
        c.name('lease', int(re.search(pattern, c.run('lease grant 900' + style))[1], base))
        c.each('put leased 1 --lease {lease}; put leased 2 --ignore-lease')
        for line in ('get leased', 'lease list', 'lease timetolive {lease} --keys', 'lease keep-alive {lease} --once',
                     'lease revoke {lease}', 'lease timetolive {lease}', 'get leased', 'lease list'):
            c.run(line + style)
    c.each('lease revoke 5; lease keep-alive 5; lease keep-alive 5 --once; lease grant 9000000001')
    c.name('lease', c.ask('lease grant 900')['ID'])
    c.start('lease keep-alive {lease}').printed('TTL').interrupt()


def watches(c):
    next_revision(c)
    c.run('put w1 first')
    live = c.start('watch w --prefix --prev-kv --rev {revision}').printed('first')
    c.each('put w1 second; put x other; del w1; put w2 last')
    live.printed('last\n').interrupt()
    for style, end in zip(FORMATS, ['last\n', '\n', '"last"\n"Lease" : 0\n']):
        c.start('watch w x --prev-kv --rev {revision}' + style).printed(end).interrupt()
    c.start('watch -i', 'watch w\nprogress\n').printed('\n').interrupt()
    c.each('''
        watch z a; compaction 1000; compaction 5; compaction 5; compaction 6 --physical; get a --rev 5; get a --rev 6
        watch a --rev 2; watch a --rev 2 -w json''')
    mirror = c.start('make-mirror {url2} --prefix w --dest-prefix copy/')
    c.retry('get copy/2', bool)
    c.run('put w3 live')
    c.retry('get copy/3', bool)
    mirror.interrupt()
    c.run('get copy/ --prefix -w json')


def locks_and_elections(c):
    c.each('lock mutex echo held; lock mutex false')
    c.retry('del mutex --prefix')
    for name, first, second in ('door', 'lock door --ttl 60', 'lock door --ttl 60'), ('vote', 'elect vote one', 'elect vote two'):
        holder = c.start(first).printed('\n')
        waiter = c.start(second)
        c.retry(f'get {name}/ --prefix', lambda output: output.count(name) == 2)
        for place, key in enumerate(c.ask(f'get {name}/ --prefix --sort-by CREATE')['kvs']):
            c.name(f'{name}{place}', key['lease'])
        if name == 'vote':
            c.start('elect vote --listen').printed('one\n').interrupt()
        assert waiter.output() == '', f'{second} did not wait'
        holder.interrupt()
        waiter.printed('\n').interrupt()
        c.run(f'get {name}/ --prefix -w json')


def maintenance(c):
    lead(c, 'node1')
    for style in FORMATS + [' -w table']:
        c.run('endpoint health --cluster' + style, unordered=True)
        c.run('endpoint status --cluster' + style, unordered=True, ignore=r'(?<=[,|] )[1-9]\d*')
        c.run('endpoint hashkv' + style, ignore=r'(?<=[,|] )[1-9]\d*')
        c.run('member list' + style, unordered=True)
    assert len({member['HashKV']['hash'] for member in c.ask('endpoint hashkv --cluster')}) == 1, 'the members have different hashes'
    in_all_formats(c, 'alarm list; alarm disarm')
    alarm = {'action': 'ACTIVATE', 'alarm': 'NOSPACE', 'memberID': str(int(c.names['node1'], 16))}
    urllib.request.urlopen(c.clients[0] + '/v3/maintenance/alarm', json.dumps(alarm).encode()).close()
    in_all_formats(c, 'alarm list')
    c.each('''
        put a full; lease grant 900; get a; del b; alarm disarm; put a free
        endpoint hashkv --rev 2; endpoint hashkv --rev 1000; defrag; snapshot save saved; snapshot status saved; snapshot restore saved''')


def users(c):
    in_all_formats(c, '''
        user add u:p; role add r; role grant-permission r read a c; role grant-permission r readwrite p/ --prefix
        role grant-permission r write x --from-key; user grant-role u r; user get u; user list; role get r; role list
        role revoke-permission r a c; user revoke-role u r; role delete r; user delete u''')
    c.each('''
        get a --user u:p; auth enable; user get u; user delete u; role get r; role delete r; role add ""; user add root:secret
        user add u:p; user add u:p; user add certified --no-password; role add r; role add r; user revoke-role u r; user grant-role u none
        user grant-role u r; role grant-permission r readwrite p/ --prefix; role revoke-permission r z; user get u --detail; auth enable
        get a; get a --user u:wrong; get a --user certified:p; get a --user u:p; put p/1 1 --user u:p; watch a --user u:p
        user list --user u:p; defrag --user u:p; endpoint health --user u:p; role get root --user root:secret
        user delete root --user root:secret; lease timetolive 5; lease keep-alive --once {lease}; alarm list -w simple; compaction 1''')
    c.run('member list --write-out simple', unordered=True)
    c.run('member list --user u:p', unordered=True)
    c.run('user passwd u --interactive=false --user root:secret', 'q\n')
    c.each('get p/1 --user u:p; get p/1 --user u:q; auth disable --user u:q; auth disable --user root:secret; get a')


def members(c):
    c.each('move-leader 5; move-leader {node3} --endpoints {url2}; member remove 5; member promote 5; member update 5 --peer-urls {peer4}')
    for style in FORMATS:
        c.run('member update {node3} --peer-urls {peer3}' + style, unordered=True)

    # etcd refuses changes until its members have been connected for five seconds.
    added = c.retry('member add node4 --learner --peer-urls {peer4}').record(ignore=r'node\d=<peer\d>')
    c.name('node4', int(added.split()[1], 16))
    c.start_member(4)
    c.retry('member list', lambda output: c.clients[3] in output).record(unordered=True)
    c.each('move-leader {node4}; member promote {node2}; member add again --peer-urls {peer2}; member add bad --peer-urls nonsense')
    c.retry('member promote {node4}').record()
    c.run('member list', unordered=True)
    c.retry('get a --endpoints {url4}').record()
    c.retry('member remove {node3}').record()
    c.run('member list', unordered=True)
    for style, source, target in zip(FORMATS, '142', '421'):
        c.run('move-leader {node%s} --endpoints {url%s}' % (target, source) + style)
        wait_for_leader(c, f'node{target}')
    c.run('put a moved -w json')
    c.retry('member remove {node2} -w json').record(unordered=True)


def checks(c):
    c.run('check datascale --auto-compact --auto-defrag', ignore=r'(?s)\A.*(?=Compacting)|-?SIZE')

    # The full check takes a minute, and its verdict depends on the machine. This one ends because the prefix has keys.
    c.run('check perf --prefix a')


SECTIONS = [start, keys, transactions, leases, watches, locks_and_elections, maintenance, users, members, checks]

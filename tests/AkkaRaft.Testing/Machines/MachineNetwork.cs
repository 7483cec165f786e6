using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace AkkaRaft.Testing.Machines;

/// <summary>
/// Machines in network namespaces, which can reach only each other. This process delays their IP packets, so TCP sees a real round trip.
/// A proxy would hide that, and not every kernel has netem. It needs root on Linux.
/// </summary>
public sealed class MachineNetwork : IAsyncDisposable
{
    /// <summary>How much an uplink buffers before it drops packets. That is a lot, as in many routers.</summary>
    private static readonly TimeSpan MaxQueue = TimeSpan.FromSeconds(2);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-machines-");
    private readonly ConcurrentDictionary<IPAddress, TestMachine> _byAddress = new();
    private readonly PriorityQueue<(TestMachine To, byte[] Packet), (TimeSpan Due, long Number)> _underWay = new();
    private readonly List<TestMachine> _machines = [];
    private readonly List<RunningProgram> _holders = [];
    private readonly List<Thread> _threads = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private long _packets;
    private bool _isStopped;

    public MachineNetwork() => StartThread(Deliver);

    public async Task<TestMachine> AddAsync(string name)
    {
        // The namespaces live as long as this shell, which ends with its input.
        const string setup = """
            echo "127.0.0.1 localhost" >hosts
            echo "nameserver 127.0.0.1" >resolv.conf
            mount --bind hosts /etc/hosts
            mount --bind resolv.conf /etc/resolv.conf
            hostname "$0"
            echo ready
            read -r _
            """;
        var folder = _folder.CreateSubdirectory(name).FullName;
        var holder = new RunningProgram(folder, ["unshare", "--net", "--mount", "--uts", "sh", "-ec", setup, name]);
        _holders.Add(holder);
        await holder.PrintsAsync("ready");
        return await ConnectAsync(holder.Id, folder);
    }

    /// <summary>Connects this process too. It must have been started in a network namespace of its own.</summary>
    public Task<TestMachine> AddThisProcessAsync() => ConnectAsync(Environment.ProcessId, _folder.FullName);

    public void SetRoundTrip(TimeSpan roundTrip) => _machines.ForEach(machine => machine.RoundTrip = roundTrip);

    public async ValueTask DisposeAsync()
    {
        lock (_underWay)
        {
            _isStopped = true;
            Monitor.Pulse(_underWay);
        }

        await Task.WhenAll(_machines.Select(machine => machine.RunAsync($"ip link delete {TunDevice.Name}")));
        _threads.ForEach(thread => thread.Join());
        _machines.ForEach(machine => machine.Device.Dispose());
        _holders.ForEach(holder => holder.Dispose());
        _folder.Delete(recursive: true);
    }

    private static IPAddress DestinationOf(ReadOnlySpan<byte> packet) => new(packet[0] >> 4 == 4 ? packet[16..20] : packet[24..40]);

    private async Task<TestMachine> ConnectAsync(int processId, string folder)
    {
        var machine = new TestMachine(_machines.Count + 1, processId, folder, await TunDevice.CreateAsync(processId));
        _machines.Add(machine);
        _byAddress[IPAddress.Parse(machine.Ipv4)] = machine;
        _byAddress[IPAddress.Parse(machine.Ipv6)] = machine;
        await machine.RunAsync($"""
            ip link set lo up
            ip link set {TunDevice.Name} up txqueuelen 10000
            ip address add {machine.Ipv4}/24 dev {TunDevice.Name}
            ip address add {machine.Ipv6}/64 dev {TunDevice.Name}
            """);
        StartThread(() => Route(machine));
        return machine;
    }

    private void StartThread(ThreadStart run)
    {
        var thread = new Thread(run) { IsBackground = true };
        _threads.Add(thread);
        thread.Start();
    }

    private void Route(TestMachine from)
    {
        var sentAt = TimeSpan.Zero;
        while (from.Device.Read() is { } packet)
        {
            var now = _clock.Elapsed;
            var to = _byAddress.GetValueOrDefault(DestinationOf(packet.AsSpan(TunDevice.HeaderBytes)));
            if (to is null || from.IsCut || to.IsCut || sentAt - now > MaxQueue)
            {
                continue;
            }

            sentAt = (sentAt > now ? sentAt : now) + TimeSpan.FromMicroseconds(8 * packet.Length / from.MegabitsPerSecond);
            lock (_underWay)
            {
                _packets++;
                _underWay.Enqueue((to, packet), (sentAt + ((from.RoundTrip + to.RoundTrip) / 4), _packets));
                if (_underWay.Peek().Packet == packet)
                {
                    Monitor.Pulse(_underWay);
                }
            }
        }
    }

    private void Deliver()
    {
        while (TakeNextDue() is var (to, packet))
        {
            to.ReceivedBytes += packet.Length;
            to.Device.Write(packet);
        }
    }

    private (TestMachine To, byte[] Packet)? TakeNextDue()
    {
        lock (_underWay)
        {
            while (!_isStopped)
            {
                var wait = _underWay.TryPeek(out _, out var next) ? next.Due - _clock.Elapsed : TimeSpan.FromMinutes(1);
                if (wait <= TimeSpan.Zero)
                {
                    return _underWay.Dequeue();
                }

                Monitor.Wait(_underWay, (int)Math.Ceiling(wait.TotalMilliseconds));
            }

            return null;
        }
    }
}

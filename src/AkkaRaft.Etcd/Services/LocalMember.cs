using System.IO.Hashing;
using System.Text;
using AkkaRaft.Core;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Etcd.Services;

/// <summary>This server as a member of an etcd cluster: its id, its status, and its client of the store.</summary>
internal sealed class LocalMember(LocalStore local) : IDisposable
{
    // Every call with the header hasleader needs the status, so calls share a recent one.
    private const int StatusMaxAgeMilliseconds = 250;

    // etcdctl prints ids in hexadecimal without padding. This bit makes them all 16 digits long, and never 0.
    private const ulong FullLengthBit = 1UL << 60;

    private readonly Lock _gate = new();
    private Task<RaftStatus>? _recentStatus;
    private long _statusAskedAt;

    public ulong Id { get; } = IdOf(local.Server.Settings.ServerId);

    public LocalClient Store { get; } = new(local);

    public AnswerBudget Answers { get; } = AnswerBudget.Of(local.Server.System);

    public LocalStore Local => local;

    public RaftClient RaftClient => Store.RaftClient;

    public ServerAvailability Availability => local.Server.Availability;

    public static ulong IdOf(ServerId server) => XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(server.Value)) | FullLengthBit;

    public static ServerId? NameOf(ulong id, RaftStatus status) => status.Members.FirstOrDefault(each => IdOf(each.Id) == id)?.Id;

    public ResponseHeader Header(long revision)
    {
        var position = local.Server.Position();
        return new ResponseHeader
        {
            ClusterId = (ulong)position.History,
            MemberId = Id,
            Revision = revision,
            RaftTerm = (ulong)position.Term.Value,
        };
    }

    public Task<RaftStatus> StatusAsync() => RaftClient.StatusAsync(Store.Contact);

    public async Task<bool> HasLeaderAsync()
    {
        var status = await RecentStatusAsync();
        return status.Leader is not null;
    }

    public void Dispose() => Store.Dispose();

    private Task<RaftStatus> RecentStatusAsync()
    {
        lock (_gate)
        {
            var now = Environment.TickCount64;
            if (_recentStatus is null || now - _statusAskedAt > StatusMaxAgeMilliseconds)
            {
                _recentStatus = StatusAsync();
                _statusAskedAt = now;
            }

            return _recentStatus;
        }
    }
}

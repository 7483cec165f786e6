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
    // A status costs the server more than a read, and every call with the header hasleader needs it. So calls share a recent one.
    private const int StatusMaxAgeMilliseconds = 250;

    // etcdctl prints ids in hexadecimal without padding. This bit makes them all 16 digits long, and never 0.
    private const ulong FullLengthBit = 1UL << 60;

    private readonly Lock _gate = new();
    private RecentStatus? _recent;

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

    /// <summary>Returns a status with the current members, leader and indexes. Its other parts may be a moment old.</summary>
    public async ValueTask<RaftStatus> RecentStatusAsync()
    {
        var status = await SharedStatusAsync();
        return status.DownReason is null && Availability.Progress is { } now
            ? status with { CommitIndex = now.CommitIndex, LastApplied = now.LastApplied }
            : status;
    }

    public async Task<bool> HasLeaderAsync()
    {
        var status = await SharedStatusAsync();
        return status.Leader is not null;
    }

    public void Dispose() => Store.Dispose();

    private Task<RaftStatus> SharedStatusAsync()
    {
        lock (_gate)
        {
            var now = Environment.TickCount64;
            var progress = Availability.Progress;
            var refusal = Availability.Refusal;
            if (_recent is not { } recent || now - recent.AskedAt > StatusMaxAgeMilliseconds || refusal != recent.Refusal
                || progress?.HasMembersAndLeaderOf(recent.Progress) != true)
            {
                _recent = new RecentStatus(StatusAsync(), now, progress, refusal);
            }

            return _recent.Status;
        }
    }

    /// <summary>A status, and what the server had published when it was asked for.</summary>
    private sealed record RecentStatus(Task<RaftStatus> Status, long AskedAt, ServerProgress? Progress, string? Refusal);
}

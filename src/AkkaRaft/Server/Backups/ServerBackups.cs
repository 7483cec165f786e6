using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Takes backups of a single server, as a client would.</summary>
internal sealed class ServerBackups(ServerSetup setup, ActorSystem system, IActorRef supervisor, MemberTokens tokens) : IBackupSource
{
    public string Owner => setup.Settings.ServerId.Value;

    public async Task<long> HistoryAsync()
    {
        var (client, contact) = CreateClient();
        using var closing = client;

        // A server that is not in a cluster yet has nothing to save. The status and the readiness check say why.
        var status = await client.StatusAsync(contact).ConfigureAwait(false);
        return status.LastApplied == LogIndex.Zero ? 0 : status.History;
    }

    public async Task<string> WriteAsync(Stream target)
    {
        var (client, contact) = CreateClient();
        using var closing = client;
        var summary = await client.BackupAsync(target, contact).ConfigureAwait(false);
        return $"up to entry {summary.Index.Value}";
    }

    private (RaftClient Client, string Contact) CreateClient()
    {
        var (client, contact) = setup.CreateClient(system, supervisor);
        client.Token = tokens.Own;
        return (client, contact);
    }
}

using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.KeyValue;
using AkkaRaft.Messages;
using AkkaRaft.Node.Connection;
using AkkaRaft.StateMachines;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>A caller of the Akka.Remote port that has a certificate. Each attempt returns whether it got in.</summary>
internal sealed class AkkaCaller : IAsyncDisposable
{
    public const string Read = "a query";
    public const string Write = "a command";
    public const string Subscribe = "a read of events";
    public const string AskForTransfer = "a transfer of leadership inside the message of an ActorSelection";
    public const string Backup = "a backup";
    public const string ListServers = "the list of servers";
    public const string SelectInnerActor = "an inner actor";
    public const string SelectOwnActor = "an actor of the application";

    private readonly ClosedNodes _nodes;
    private readonly Gateway _gateway;
    private readonly ClusterConnection _first;
    private ClusterConnection _servers;
    private string _contact;
    private KeyValueLogin? _login;

    /// <summary>Connects to the first node, or to a port that is forwarded to it.</summary>
    public AkkaCaller(ClosedNodes nodes, string certificate = "client", int? forwardedPort = null)
    {
        var node = Address.Parse(nodes.Address);
        _gateway = new Gateway(node.WithPort(forwardedPort ?? node.Port), node);
        _nodes = nodes;
        _contact = $"{_gateway.Dialed}/user/raft";
        _first = ClusterConnection.Start([_contact], Eventually.Timeout, nodes.Tls.Identity(certificate));
        _servers = _first;
    }

    public RaftClient Client => _servers.Client;

    /// <summary>The path of the first node's server, or of its replica of the region's group.</summary>
    public string Contact => _contact;

    private bool IsRegion => _nodes.Kind == NodeKind.Region;

    public async Task ConnectAsync(string token)
    {
        if (IsRegion)
        {
            var region = Client.System.ActorSelection($"{_gateway.Dialed}/user/{RegionRequest.ActorNameOf(ClosedNodes.Region)}");
            var replicas = await Eventually.GetAsync("the group's replicas", async () =>
            {
                var asked = region.Ask<RegionAnswer>(new RegionRequest { Group = 0 }, TimeSpan.FromSeconds(3));
                await Task.WhenAny(asked);
                return asked is { IsCompletedSuccessfully: true, Result.Replicas: { Count: 3 } all } ? all : null;
            });
            _contact = replicas.Single(replica => replica.StartsWith($"{_nodes.Address}/"));
            _servers = _first.To(replicas, _gateway);
        }

        Client.Token = token;
        _login = new KeyValueLogin(token);
    }

    public async Task<bool> TryAsync(ClientRequest request)
    {
        try
        {
            var outcome = await Client.CallAsync(request, CancellationToken.None, request is ServerRequest ? _contact : null);

            // A session's refusal is the store's own result.
            return !IsDenial(outcome.Status?.Refusal) && outcome.Result is null;
        }
        catch (AdministrationRejectedException rejected)
        {
            return !IsDenial(rejected.Detail);
        }
        catch (TaskCanceledException) when (request is ProposeRequest { Entry: Core.Log.OpenSession })
        {
            // No caller awaits a session, so the client only cancels a refused one.
            return false;
        }
    }

    public async Task<bool> TryAsync(string action)
    {
        try
        {
            return await AttemptAsync(action);
        }
        catch (KeyValueRefusedException)
        {
            return false;
        }
        catch (QueryFailedException failure) when (IsDenial(failure.Message))
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_servers != _first)
        {
            await _servers.DisposeAsync();
        }

        await _first.DisposeAsync();
    }

    private static bool IsDenial(string? text) =>
        text is not null && (text.Contains(IAttachedStateMachine.Denied) || text.Contains(ClientPermissions.Denied));

    private async Task<bool> AttemptAsync(string action)
    {
        object query = IsRegion ? new EntityMessage(RegionNodes.Entity, new ListGuests()) : new GetKey("key") { Login = _login };
        object command = IsRegion ? new EntityMessage(RegionNodes.Entity, new Invite("ann")) : new SetKey("key", "1") { Login = _login };
        switch (action)
        {
            case Read:
                await Client.QueryAsync<object?>(query);
                return true;
            case Write:
                await Client.ProposeAsync(command);
                return true;
            case Subscribe:
                await Client.QueryAsync<EventPage>(new ReadEvents(After: -1, MaxBytes: 1024));
                return true;
            case AskForTransfer:
                var transfer = new AskMessage("", new TransferRequest(new ServerId("unknown")) { Token = Client.Token }, Refusal: null);
                var server = Client.System.ActorSelection(_gateway.Dialed + ActorPath.Parse(_contact).ToStringWithoutAddress());
                var reply = await server.Ask<Raft.Rejected>(transfer, Eventually.Timeout);
                return !IsDenial(reply.Message);
            case Backup:
                await Client.BackupAsync(Stream.Null, _contact);
                return true;
            case ListServers:
                return await AnswersAsync(StateMachineList.AnyHostPaths[IsRegion ? 1 : 0], new ListStateMachines(), Eventually.Timeout);
            case SelectInnerActor:
                return await IsSelectableAsync($"{ActorPath.Parse(_contact).ToStringWithoutAddress()}/server/state-machine");
            default:
                return await IsSelectableAsync("/user/orders");
        }
    }

    /// <summary>Without the guards, even a path that has no actor gets an answer.</summary>
    private Task<bool> IsSelectableAsync(string path) => AnswersAsync(path, new Identify(null), TimeSpan.FromSeconds(1));

    private async Task<bool> AnswersAsync(string path, object message, TimeSpan timeout) =>
        await Record.ExceptionAsync(() => Client.System.ActorSelection(_gateway.Dialed + path).Ask(message, timeout)) is null;
}

using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft.KeyValue.Client;

/// <summary>Lets the renewals of leases share a command. Those that arrive while a command is under way wait for it. Thread-safe.</summary>
/// <remarks>A renewal never joins a command that has been sent, because its holder counts the time to live from its own request.</remarks>
/// <param name="client">The client that sends the commands.</param>
/// <param name="propose">Commits a command.</param>
internal sealed class SharedRenewals(RaftClient client, RenewalCommand.Proposer propose)
{
    /// <summary>The most leases in a command. It then fits into the smallest <c>max-command-size</c>.</summary>
    public const int MaxLeases = 100;

    /// <summary>How long a renewal waits for an earlier command. During an outage, it must not wait for two timeouts in a row.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();

    /// <summary>The commands that still take renewals. Each renewer has its own.</summary>
    private readonly Dictionary<Renewer, RenewalCommand> _open = [];
    private Task _latest = Task.CompletedTask;

    /// <summary>Starts to renew a lease.</summary>
    public Renewal Add(long lease, Renewer renewer = default)
    {
        RenewalCommand? command;
        Renewal renewal;
        Task earlier;
        bool isDue;
        lock (_gate)
        {
            earlier = _latest;
            if (!_open.Remove(renewer, out command))
            {
                command = new RenewalCommand(client, propose, renewer);
            }

            renewal = command.Add(lease);
            isDue = earlier.IsCompleted || command.Count == MaxLeases;
            if (isDue)
            {
                _latest = command.Ended;
            }
            else
            {
                _open.Add(renewer, command);
            }
        }

        if (isDue)
        {
            command.Send();
        }
        else if (renewal.Place == 0)
        {
            _ = SendAfterAsync(earlier, command, renewer);
        }

        return renewal;
    }

    private async Task SendAfterAsync(Task earlier, RenewalCommand command, Renewer renewer)
    {
        await Task.WhenAny(earlier, client.System.DelayAsync(MaxWait, CancellationToken.None)).ConfigureAwait(false);
        lock (_gate)
        {
            if (_open.GetValueOrDefault(renewer) != command)
            {
                // It has been sent meanwhile.
                return;
            }

            _open.Remove(renewer);
            _latest = command.Ended;
        }

        command.Send();
    }
}

/// <summary>Those whose renewals can share a command.</summary>
/// <param name="Token">Their user's token.</param>
/// <param name="Flow">Their flow. Under overload, each gets an equal share.</param>
internal readonly record struct Renewer(Secret Token, int Flow);

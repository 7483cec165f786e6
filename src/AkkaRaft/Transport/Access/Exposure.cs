using System.Net;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>
/// Knows who can reach each listener of an actor system's servers. It says so once at the start, and reports a listener that is open to
/// unauthenticated callers as a problem. The program, a host and a region all use it. Thread-safe.
/// </summary>
internal sealed class Exposure(ActorSystem system)
{
    private static readonly ConditionalWeakTable<ActorSystem, Exposure> BySystem = [];

    private readonly Lock _gate = new();
    private volatile IReadOnlyList<Listener> _listeners = [];
    private volatile bool _hasUsers;
    private bool _isChecked;
    private bool _hasWarned;

    /// <summary>The problem to report if a listener gives data to anyone who can reach it; otherwise null.</summary>
    public ServerProblem? Problem
    {
        get
        {
            var open = _listeners
                .Where(listener => listener.Remedy is not null && !(listener.UsersCloseIt && _hasUsers))
                .Select(listener => $"{listener.Name} at {listener.Address} lets in {Listener.Anyone}. {listener.Remedy}")
                .ToList();
            return open.Count == 0 ? null : new ServerProblem(ProblemKind.Exposed, string.Join("; ", open));
        }
    }

    private Address Address => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private bool HasClientRole => system.Settings.Setup.Get<RemotingCertificates>() is { HasValue: true, Value.HasClientRole: true };

    public static Exposure Of(ActorSystem system) => BySystem.GetValue(system, _ => new Exposure(system));

    /// <summary>Adds the ports that are not Akka's. Those that come after the first server's start are not in its log entry.</summary>
    public void Add(IEnumerable<Listener> listeners)
    {
        using var scope = _gate.EnterScope();
        _listeners = [.. _listeners, .. listeners.Where(added => !_listeners.Any(known => known.Name == added.Name))];
    }

    /// <summary>
    /// Checks the port of Akka.Remote, and logs the listeners. Each server and each region calls this at its start, but only the first call
    /// has an effect.
    /// </summary>
    /// <exception cref="RaftConfigurationException">The port of Akka.Remote is open to unauthenticated callers without consent.</exception>
    public void Check()
    {
        using var scope = _gate.EnterScope();
        if (_isChecked)
        {
            return;
        }

        if (Address.HasGlobalScope)
        {
            _listeners = [Remoting(), .. _listeners];
        }

        _isChecked = true;
        if (_listeners.Count > 0)
        {
            var lines = _listeners.Select(listener => $"{listener.Name} at {listener.Address}: {listener.Audience}");
            BoundedLog.For(system, typeof(Exposure)).Info("Who can get in: {Listeners}", string.Join("; ", lines));
        }

        if (RemotePort.HasTls(system.Settings.Config))
        {
            WarnIfUnguarded("uses TLS");
        }
    }

    /// <summary>Records whether the store's authentication is on. The store's server reports this, and it can change at any time.</summary>
    public void OnUsers(bool hasUsers)
    {
        if (_hasUsers == hasUsers)
        {
            return;
        }

        _hasUsers = hasUsers;
        if (hasUsers)
        {
            WarnIfUnguarded("has users");
        }
    }

    private Listener Remoting()
    {
        var reader = SettingsReader.WithDefaults(system.Settings.Config);
        var bound = reader.Config.GetString(RemotePort.HostKey) is { Length: > 0 } host ? host : "0.0.0.0";
        var port = reader.Config.GetInt($"{AkkaChecks.Tcp}.port") is > 0 and var configured ? configured : Address.Port;
        var endpoints = string.Join(" and ", BoundAddresses.Of(system).Select(address => new IPEndPoint(address, port!.Value)));
        var listener = new Listener("Akka.Remote", endpoints, HasClientRole ? Listener.ByRole : Listener.AllMembers);
        if ((RemotePort.WhyOpen(reader.Config) ?? WhySetupIsOpen()) is not { } insecure)
        {
            return listener;
        }

        if (NodeAddress.IsLoopback(bound) && NodeAddress.IsLoopback($"{Address.Host}"))
        {
            return listener with { Audience = Listener.ThisMachine };
        }

        // The check of the settings has asked for consent already, but it cannot see a setup.
        if (insecure.Key == nameof(DotNettySslSetup))
        {
            RemotePort.RequireAllowPlaintext(reader, insecure, $"this system listens on {bound} and is reached at {Address.Host}");
        }

        return listener with { Audience = Listener.Anyone, Remedy = insecure.Remedy };
    }

    /// <summary>Returns how a <c>DotNettySslSetup</c> lets anyone in, or null. Akka prefers this setup to its settings.</summary>
    private InsecureSetting? WhySetupIsOpen() => system.Settings.Setup.Get<DotNettySslSetup>() is
    {
        HasValue: true, Value: { RequireMutualAuthentication: false } or { SuppressValidation: true, CustomValidator: null },
    }
        ? new InsecureSetting(nameof(DotNettySslSetup), "set to accept any caller", "Let it require and validate certificates")
        : null;

    private void WarnIfUnguarded(string reason)
    {
        using var scope = _gate.EnterScope();

        // The transport keeps clients from all that the guards prevent, and members are trusted.
        var isClient = system.Settings.Setup.Get<RemotingCertificates>() is { HasValue: true, Value.IsMember: false };
        if (HasClientRole || isClient)
        {
            return;
        }

        if (_hasWarned || !Address.HasGlobalScope || RemoteGuards.MissingIn(system) is not { Count: > 0 } missing)
        {
            return;
        }

        _hasWarned = true;
        BoundedLog.For(system, typeof(Exposure)).Warning(
            "This system {Reason}, but any caller of its Akka.Remote port can {Gaps}. Call WithRaftGuards, and leave those settings to it",
            reason,
            string.Join(", and ", missing));
    }
}

using Akka.Actor;
using Akka.Event;
using Akka.Hosting.Logging;
using Akka.Remote;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Transport;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace AkkaRaft.Hosting;

/// <summary>Akka.Hosting's logger, with a separate category for AkkaRaft's lines so that applications can filter them.</summary>
internal sealed class RaftLogger : LoggerFactoryLogger
{
    public const string Category = "AkkaRaft";

    private readonly RepeatedEntries _repeats = new();
    private readonly ILogger _raft = Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory.CreateLogger(Category);
    private readonly RemotingLines _remoting = new(Context.System.Settings.Config.GetStringList("akka.cluster.seed-nodes", []));

    public RaftLogger()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ServerExpected));
        Context.System.EventStream.Subscribe(Self, typeof(AssociatedEvent));
    }

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case ServerExpected expected:
                _remoting.Expect(expected.Node);
                return true;
            case AssociatedEvent made:
                _remoting.OnConnected(made.RemoteAddress);
                return true;
            default:
                return base.Receive(message);
        }
    }

    protected override void Log(LogEvent log, ActorPath path)
    {
        if (log.LogClass.Namespace is { } source && source.StartsWith(Category, StringComparison.Ordinal))
        {
            LogWithFields(log);
        }
        else if (_remoting.IsRoutine(log, Context.System.Uptime) || IsReportedAtStart(log))
        {
            _raft.LogDebug(log.Cause, "{Remoting}", log.Message);
        }
        else if (RemotingLines.IsWaitForSeeds(log, Context.System.Uptime))
        {
            _raft.LogInformation("{Remoting}", log.Message);
        }
        else if (_remoting.ClosedServerIn(log) is { } node)
        {
            _raft.LogInformation("The connection to {Node} has closed", node);
        }
        else if (!_repeats.IsRepeatedReconnect(log) && !_repeats.IsRepeatedBadInput(log))
        {
            base.Log(log, path);
        }
    }

    private void LogWithFields(LogEvent log)
    {
        var fields = log.TryGetProperties(out var named) && named is not null ? named : new Dictionary<string, object>();
        KeyValuePair<string, object?>[] state =
        [
            .. fields.Select(field => KeyValuePair.Create<string, object?>(field.Key, field.Value)),
            new("{OriginalFormat}", log.GetTemplate()),
        ];
        _raft.Log(LevelOf(log), default, state, IsRefusal(log.Cause) ? null : log.Cause, (_, _) => log.Message.ToString()!);
    }

    /// <summary>Whether Akka reports an unusable port or a server that refuses to run. AkkaRaft reports both itself.</summary>
    private static bool IsReportedAtStart(LogEvent log) => IsRefusal(log.Cause)
        || FailedStart.WhyCannotListen(log.Cause) is not null
        || $"{log.Message}".StartsWith("Remoting error: [Startup failed]", StringComparison.Ordinal);

    /// <summary>Whether the message says all that an operator needs, so that a stack trace would only bury it.</summary>
    private static bool IsRefusal(Exception? cause) => cause is DataDamagedException or FileGoneException or UnsupportedVersionException;

    private static LogLevel LevelOf(LogEvent log) => log.LogLevel() switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };
}

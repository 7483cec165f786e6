using System.CommandLine;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Messages;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using Spectre.Console;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>One run of a command that talks to a cluster: the options that all such commands share, and the connection.</summary>
internal sealed class ClientCall(ParseResult parsed, Credentials? user)
{
    public const string JsonOption = "--json";
    private const string ContactOption = "--contact";
    private const string ClusterOption = "--cluster-id";
    private const string TimeoutOption = "--timeout";
    private const string UserOption = "--user";
    private const string UserVariable = "AKKARAFT_USER";
    private const string TlsCa = "--tls-ca";
    private const string TlsCertificate = "--tls-cert";
    private const string TlsKey = "--tls-key";
    private const string TlsCrl = "--tls-crl";
    private const string TlsHostName = "--tls-validate-host-name";

    private ClusterConnection? _connection;

    /// <summary>The path of the chosen state machine, for addresses that have none.</summary>
    private string _serverPath = NamedSettings.PathOf(null);

    /// <summary>The replicas of the chosen group of a region. They take the place of the given contacts.</summary>
    private IReadOnlyList<string>? _replicas;

    /// <summary>The chosen region, or null.</summary>
    public string? Region { get; private set; }

    /// <summary>The contact that has answered for the region. It relays to the replicas that this machine cannot reach.</summary>
    public Gateway? Gateway { get; set; }

    /// <summary>The entity by which the group was chosen, or null.</summary>
    public string? Entity { get; private set; }

    /// <summary>Collects the output if the command runs on many groups at once; otherwise null.</summary>
    public GroupOutput? OneOfMany { get; private init; }

    public IReadOnlyList<string> Contacts => _replicas ?? [.. Given.Select(PathOf).Distinct()];

    public TimeSpan Timeout => TimeoutOr(seconds: 10);

    /// <summary>How long a silent node gets. The first TLS handshake of a process can take seconds on a busy machine.</summary>
    public TimeSpan ConnectTimeout => UsesTls ? TimeSpan.FromSeconds(Math.Min(8, Timeout.TotalSeconds)) : StatusReport.Timeout;

    public string? ClusterId => parsed.GetValue<string?>(ClusterOption);

    public bool Json => parsed.GetValue<bool>(JsonOption);

    /// <summary>The options that select what else the host runs, if it was asked for its state machines.</summary>
    public IReadOnlyList<string> OtherStateMachines { get; private set; } = [];

    public RaftClient Client => Connect().Client;

    public KeyValueClient Store => Connect().KeyValue;

    /// <summary>Ends the command with <see cref="ExitCodes.Failure"/>, without an error message.</summary>
    public bool Failed { get; set; }

    private IReadOnlyList<string> Given => parsed.GetValue<string[]>(ContactOption) is { Length: > 0 } all ? all : ContactPoint.Defaults;

    public bool UsesTls => FileAt(TlsCa) is not null;

    /// <summary>The actor system name for addresses that omit it. It comes from the first contact that includes a name.</summary>
    private string SystemName => Given.FirstOrDefault(contact => contact.Contains('@')) is { } named
        ? ActorPath.Parse(ContactPoint.Parse(named)).Address.System
        : ContactPoint.SystemName;

    /// <summary>Creates a command with its own parameters and the shared options.</summary>
    /// <remarks>If the option <c>namesMembers</c> is given, the scope is <see cref="RegionScope.Members"/>.</remarks>
    public static Command Define(
        string name, string description, Symbol[] parameters, Func<ClientCall, Task> run, RegionScope scope = RegionScope.Store,
        bool needsStateMachine = true, Option? namesMembers = null)
    {
        var command = new Command(name, description);
        foreach (var argument in parameters.OfType<Argument>())
        {
            command.Arguments.Add(argument);
        }

        foreach (var option in parameters.OfType<Option>().Concat(needsStateMachine ? TargetOptions(scope) : []).Concat(SharedOptions()))
        {
            command.Options.Add(option);
        }

        command.SetAction((result, _) =>
        {
            var call = new ClientCall(result, ReadUser(result));
            var scopeOfCall = namesMembers is not null && result.CommandResult.IsGiven(namesMembers) ? RegionScope.Members : scope;
            return call.RunAsync(() => needsStateMachine ? call.RunOnChosenAsync(run, scopeOfCall) : run(call));
        });
        return command;
    }

    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    public T Get<T>(Argument<T> argument) => parsed.GetValue(argument)!;

    public TimeSpan TimeoutOr(double seconds) => TimeSpan.FromSeconds(parsed.GetValue<double?>(TimeoutOption) ?? seconds);

    public void Print(string line, object json) => Print([line], json);

    public void Print(IEnumerable<string> lines, object json)
    {
        if (OneOfMany is { } output)
        {
            output.Lines.AddRange(lines);
            output.Results.Add(json);
        }
        else if (Json)
        {
            Console.WriteLine(JsonSerializer.Serialize(json));
        }
        else
        {
            TextOutput.Print(lines);
        }
    }

    /// <summary>Runs the command on one of many groups, over this call's actor system.</summary>
    public Task RunOnGroupAsync(IReadOnlyList<string> replicas, GroupOutput output, Func<ClientCall, Task> run)
    {
        var call = new ClientCall(parsed, user: null)
        {
            Region = Region,
            OneOfMany = output,
            _replicas = replicas,
            _connection = Connect().To(replicas, Gateway),
        };
        return call.RunAsync(() => run(call));
    }

    public ClusterView NewView() => new(Client, Contacts, Timeout);

    /// <summary>Logs in only if a user was given, because the cluster may not be running the key-value store.</summary>
    public Task LoginAsync() => user is null ? Task.CompletedTask : Store.LoginAsync();

    public ClusterConnection Connect(bool isForOneCommand = true)
    {
        if (_connection is not null)
        {
            return _connection;
        }

        try
        {
            var contacts = Contacts;
            var clusterId = ClusterId ?? "";
            var gateway = _replicas is null ? null : Gateway;
            _connection = ClusterConnection.Start(contacts, Timeout, LoadIdentity(), clusterId, isForOneCommand, user, gateway);
            return _connection;
        }
        catch (ArgumentException failure)
        {
            throw new NodeException($"The contacts cannot be used: {failure.Message}", ExitCodes.WrongUse, failure);
        }
    }

    public string PathOf(string contact)
    {
        var path = ContactPoint.Parse(contact, UsesTls, SystemName);
        if (!contact.Contains("/user/", StringComparison.Ordinal))
        {
            path = ActorPath.Parse(path).Address + _serverPath;
        }

        if (ContactPoint.IsTls(path) == UsesTls)
        {
            return path;
        }

        var mismatch = UsesTls
            ? $"'{contact}' is an address without TLS, but {TlsCa} is set. Use akka.ssl.tcp:// or host:port."
            : $"'{contact}' is an address with TLS. Pass {TlsCa}, {TlsCertificate} and {TlsKey},"
                + $" or set {VariableOf(TlsCa)}, {VariableOf(TlsCertificate)} and {VariableOf(TlsKey)}.";
        throw new NodeException(mismatch, ExitCodes.WrongUse);
    }

    /// <summary>Adds the known reasons why these contacts are unreachable to a message, and the options that would help.</summary>
    public string WithCauses(string message, IEnumerable<string> contacts)
    {
        var causes = contacts.Select(contact => StatusReport.WhyUnreachable(Client, contact)).OfType<string>().Distinct().ToList();
        var sentences = causes.Where(cause => !message.Contains(cause)).Select(cause => $"{char.ToUpperInvariant(cause[0])}{cause[1..]}.");
        return string.Join(' ', [message, .. sentences, .. causes.Select(AdviceOn).OfType<string>().Distinct()]);
    }

    private static string? AdviceOn(string cause) => cause switch
    {
        _ when cause.Contains(DialResults.NeedsTls) => $"For TLS, pass {TlsCa}, {TlsCertificate} and {TlsKey}.",
        _ when cause.Contains(DialResults.LacksTls) => $"Without TLS, leave out {TlsCa}, {TlsCertificate} and {TlsKey}.",
        _ when cause.Contains(DialResults.NeedsCertificate) => $"Pass {TlsCertificate} and {TlsKey}.",
        _ => null,
    };

    /// <summary>Creates the options that choose a state machine, a region or a group.</summary>
    /// <remarks>A command that refuses an option still parses it, so that its error can say what to do instead.</remarks>
    private static Option[] TargetOptions(RegionScope scope)
    {
        var all = scope == RegionScope.EachGroup ? " Default: all groups of entities." : "";
        var region = Parameters.TextOption(RegionChoice.RegionOption, "The application's region.");
        var group = Parameters.TextOption(RegionChoice.GroupOption, $"The group of that region: its number, or placement.{all}");
        var entity = Parameters.TextOption(RegionChoice.EntityOption, "The id of an entity, which chooses its group.");
        region.Hidden = scope is RegionScope.Store or RegionScope.Members;
        group.Hidden = region.Hidden || scope is RegionScope.WholeRegion or RegionScope.WholeHost;
        entity.Hidden = group.Hidden;
        var name = Parameters.TextOption(StateMachineChoice.Option, "The state machine, if the application's hosts run several.");
        return [name, region, group, entity];
    }

    private static Option[] SharedOptions() =>
    [
        new Option<string[]>(ContactOption)
        {
            Description = "One or more nodes to connect to: host:port, system@host:port for an application's own actor system, or"
                + $" akka.tcp://system@host:port/user/raft (akka.ssl.tcp with TLS). Default: {string.Join(' ', ContactPoint.Defaults)}.",
            HelpName = "NODE ...",
            AllowMultipleArgumentsPerToken = true,
        }.NotEmpty(),
        new Option<string?>(ClusterOption) { Description = "Use only nodes of this cluster (default: the first cluster to respond)." },
        Parameters.TextOption(UserOption, $"Log in as NAME[:PASSWORD] (default: ${UserVariable}). Prompts if the password is missing."),
        Parameters.Flag(JsonOption, "Print one JSON object instead of text."),
        Parameters.NumberOption(TimeoutOption, "Timeout in seconds (default: 10). A stalled download gets at least 20.", 0.001, 3600),
        Parameters.TextOption(TlsCa, $"Use TLS, and trust the CA in this PEM file (default: ${VariableOf(TlsCa)})."),
        Parameters.TextOption(TlsCertificate, $"The client's own certificate, a PEM file (default: ${VariableOf(TlsCertificate)})."),
        Parameters.TextOption(TlsKey, $"The key of the client's certificate, a PEM file (default: ${VariableOf(TlsKey)})."),
        Parameters.TextOption(TlsCrl, $"Refuse the nodes that the lists in this PEM file revoke (default: ${VariableOf(TlsCrl)})."),
        Parameters.Flag(TlsHostName, "Require a node's certificate to match the host in its address."),
    ];

    private static Credentials? ReadUser(ParseResult arguments) =>
        (arguments.GetValue<string?>(UserOption) ?? Environment.GetEnvironmentVariable(UserVariable))?.Split(':', 2) switch
        {
            null or [""] => null,
            [var name, var password] => new Credentials(name, password),
            [var name] when !Console.IsInputRedirected => new Credentials(name, AskForPassword(name)),
            _ => throw new NodeException("The password is missing. Without a terminal, pass NAME:PASSWORD.", ExitCodes.WrongUse),
        };

    private static string AskForPassword(string name) =>
        AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error), Interactive = InteractionSupport.Yes })
            .Prompt(new TextPrompt<string>($"Password for {TextOutput.Cell(name)}:").Secret(mask: null));

    private async Task<int> RunAsync(Func<Task> run)
    {
        try
        {
            await run();
            return Failed ? ExitCodes.Failure : ExitCodes.Success;
        }
        catch (NodeException failure) when (failure.Unresponsive.Count > 0)
        {
            throw new NodeException(WithCauses(failure.Message, failure.Unresponsive), failure.ExitCode, failure);
        }
        catch (AdministrationRejectedException failure)
            when (failure is { Reason: RejectionReason.InvalidChange or RejectionReason.MemberUnresponsive, Detail.Length: > 0 })
        {
            // The reason is specific to the requested change, so leave out the general cluster diagnostics.
            throw new NodeException($"Nothing was changed: {failure.Detail}.", ExitCodes.Failure, failure);
        }
        catch (KeyValueRefusedException failure) when (failure.Reason == KeyValue.Store.StoreErrors.NoUser.Text)
        {
            throw new NodeException($"Authentication is on. Pass {UserOption} NAME, or set {UserVariable}.", ExitCodes.Failure, failure);
        }
        catch (Exception failure) when (failure is RaftRequestException or KeyValueException)
        {
            var inDoubt = failure is ProposalIndeterminateException or AdministrationIndeterminateException;
            var exitCode = inDoubt ? ExitCodes.InDoubt : ExitCodes.Failure;
            var isUnanswered = failure is RaftRequestException { Diagnostics.Server: null };
            throw new NodeException(WithCauses(failure.Message, isUnanswered ? Contacts : []), exitCode, failure);
        }
        finally
        {
            await DisconnectAsync();
        }
    }

    private async Task RunOnChosenAsync(Func<ClientCall, Task> run, RegionScope scope)
    {
        var name = parsed.GetValue<string?>(StateMachineChoice.Option);
        var region = parsed.GetValue<string?>(RegionChoice.RegionOption);
        var group = parsed.GetValue<string?>(RegionChoice.GroupOption);
        var entity = parsed.GetValue<string?>(RegionChoice.EntityOption);
        if ((region ?? group ?? entity) is null)
        {
            var list = await ListStateMachinesAsync(name);
            if (scope == RegionScope.WholeHost && name is null && list.Items.Count + list.Regions.Count > 0)
            {
                await RunOnEachAsync(list, run);
                return;
            }

            Choose(list, name);
        }
        else
        {
            RefuseConflicts(name, group, entity);
            Region = region ?? await RegionChoice.OnlyRegionAsync(this);
            Entity = entity;
            var hasGroup = (group ?? entity) is not null;
            RegionChoice.Check(this, scope, Region, hasGroup);
            _replicas = hasGroup ? await RegionChoice.ReplicasAsync(this, Region, group, entity) : null;
        }

        // The command connects again, to the chosen servers and with the settings that it needs.
        await DisconnectAsync();
        if (Region is not null && _replicas is null && scope == RegionScope.EachGroup)
        {
            await EachGroup.RunAsync(this, Region, run);
        }
        else
        {
            await run(this);
        }
    }

    private async Task RunOnEachAsync(StateMachineList host, Func<ClientCall, Task> run)
    {
        foreach (var item in host.Items)
        {
            await DisconnectAsync();
            _serverPath = item.Path;
            await run(this);
        }

        foreach (var region in host.Regions)
        {
            Region = region;
            await run(this);
        }
    }

    private void RefuseConflicts(string? name, string? group, string? entity)
    {
        if ((name ?? ClusterId) is not null)
        {
            throw new NodeException($"For a region, leave out {StateMachineChoice.Option} and {ClusterOption}.", ExitCodes.WrongUse);
        }

        if (group is not null && entity is not null)
        {
            throw new NodeException(
                $"Choose the group with {RegionChoice.GroupOption} or with {RegionChoice.EntityOption}, not both.", ExitCodes.WrongUse);
        }
    }

    private async Task DisconnectAsync()
    {
        if (_connection is { } connection)
        {
            _connection = null;
            await connection.DisposeAsync();
        }
    }

    /// <summary>Asks the hosts what they run, if that is necessary. Otherwise the list is empty.</summary>
    /// <remarks>
    /// The program's own nodes run only the store, and a contact's path already selects a state machine. Both save this round trip.
    /// </remarks>
    private async Task<StateMachineList> ListStateMachinesAsync(string? name)
    {
        var hasPaths = Given.Any(contact => contact.Contains("/user/", StringComparison.Ordinal));
        if (name is not null && hasPaths)
        {
            throw new NodeException(
                $"Select the state machine with {StateMachineChoice.Option} or with a path, not both.", ExitCodes.WrongUse);
        }

        if (name is null && (hasPaths || SystemName == ContactPoint.SystemName))
        {
            return new StateMachineList([]);
        }

        return await StateMachineChoice.ListAsync(Client.System, Contacts, name, Timeout);
    }

    private void Choose(StateMachineList list, string? name)
    {
        _serverPath = StateMachineChoice.PathOf(list, name);

        // One backup has all regions of a host.
        var others = list.Items.Where(item => item.Path != _serverPath).Select(item => $"{StateMachineChoice.Option} {item.Name}");
        OtherStateMachines = [.. others, .. list.Regions.Take(1).Select(region => $"{RegionChoice.RegionOption} {region}")];
    }

    private TlsIdentity? LoadIdentity()
    {
        var validateHostName = parsed.GetValue<bool>(TlsHostName);
        var crl = FileAt(TlsCrl);
        return (FileAt(TlsCa), FileAt(TlsCertificate), FileAt(TlsKey)) switch
        {
            (_, null, not null) => throw Missing(TlsCertificate),
            (_, not null, null) => throw Missing(TlsKey),
            ({ } ca, var certificate, var key) => TlsIdentity.Load(new TlsFiles(ca, certificate, key, validateHostName) { Crl = crl }),
            (null, null, null) when !validateHostName && crl is null => null,
            _ => throw Missing(TlsCa),
        };

        static NodeException Missing(string option) => new($"{option} is missing: the other TLS options need it.", ExitCodes.WrongUse);
    }

    private TlsFile? FileAt(string option)
    {
        if (parsed.GetValue<string?>(option) is { } path)
        {
            return new TlsFile(option, path);
        }

        var variable = VariableOf(option);
        return Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value ? new TlsFile(variable, value) : null;
    }

    /// <summary>Returns the name of the environment variable for an option.</summary>
    /// <remarks>The server that advises a command cannot know the operator's files, so variables can stand in for the options.</remarks>
    private static string VariableOf(string option) => $"AKKARAFT_{option.TrimStart('-').Replace('-', '_').ToUpperInvariant()}";
}

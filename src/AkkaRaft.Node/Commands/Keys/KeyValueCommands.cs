using System.CommandLine;
using System.Text.Json;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>The commands <c>set</c>, <c>get</c>, <c>delete</c>, <c>cas</c>, <c>list</c> and <c>watch</c>.</summary>
internal static class KeyValueCommands
{
    public static Command CreateSet()
    {
        const string help = "Sets a key, and returns when a majority has it on disk.";
        var key = Key();
        var value = new ValueInput("The value.");
        var lease = Lease();
        var ttl = Parameters.DurationOption("--ttl", "Attach the key to a new lease that expires after this time, like 10s.");
        return ClientCall.Define("set", help, [key, lease, ttl, .. value.Symbols], async call =>
        {
            var bytes = await value.ReadAsync(call) ?? ValueBytes.Empty;
            var leaseId = call.Get(lease) ?? 0;
            if (call.Get(ttl) is { } timeToLive)
            {
                var granted = await call.Store.GrantLeaseAsync(timeToLive);
                leaseId = granted.Id;
            }

            PrintWritten(call, await call.Store.SetAsync(call.Get(key), bytes, leaseId));
        })
        .Refuses(result => value.Count(result) != 1, "set needs either VALUE or --file.")
        .Excludes("with --ttl the key gets its own lease", lease, ttl);
    }

    public static Command CreateDelete()
    {
        var key = Key();
        return ClientCall.Define("delete", "Removes a key, and returns when a majority has the change on disk.", [key], async call =>
        {
            var written = await call.Store.DeleteAsync(call.Get(key));
            PrintWritten(call, written, written.Existed ? "" : $" '{call.Get(key)}' had no value.");
        });
    }

    public static Command CreateGet()
    {
        var key = Key();
        var consistency = ConsistencyOption.Create();
        var raw = Parameters.Flag("--raw", "Write the value's raw bytes, without a trailing newline.");
        var past = Parameters.NumberOption("--revision", "Read the value that the key had at this revision.", 1, long.MaxValue);
        return ClientCall.Define("get", "Prints a key's value; exit code 1 if it has none.", [key, raw, past, consistency], async call =>
        {
            var onlyContact = call.Contacts is [var only] ? only : null;
            var read = call.Get(past) is { } revision
                ? await call.Store.GetAtAsync(call.Get(key), revision)
                : await call.Store.GetAsync(call.Get(key), call.Get(consistency), onlyContact);
            call.Failed = read is null;
            if (call.Get(consistency) == Consistency.Local)
            {
                TextOutput.Note("Read from one node's own state: it may be arbitrarily stale.");
            }

            if (call.Json)
            {
                Console.WriteLine(KeyOutput.ToJson(call.Get(key), read).ToJsonString());
            }
            else if (read is null)
            {
                TextOutput.Note($"'{call.Get(key)}' has no value.");
            }
            else
            {
                PrintValue(read.Value, call.Get(raw));
            }
        })
        .Excludes("the leader answers reads at a revision", past, consistency)
        .Refuses(result => result.GetValue(raw) && result.GetValue<bool>(ClientCall.JsonOption), "--raw and --json cannot be combined.");
    }

    public static Command CreateCompare()
    {
        const string help = "Sets or removes a key if a condition holds; exit code 1 if it does not.";
        var key = Key();
        var value = new ValueInput("The new value; omit it with --delete.");
        var lease = Lease();
        var expected = new Option<string?>("--if-value", "--value", "-v") { Description = "The value that the key must have." };
        var revision = Parameters.NumberOption("--if-revision", "The expected revision.", 1, long.MaxValue, "--revision", "-r");
        var absent = new Option<bool>("--if-absent", "--absent") { Description = "The key must not exist." };
        var delete = Parameters.Flag("--delete", "Remove the key.");
        Option[] conditions = [expected, revision, absent];
        return ClientCall.Define("cas", help, [key, .. conditions, delete, lease, .. value.Symbols], async call =>
        {
            var bytes = await value.ReadAsync(call);

            // A key that does not exist has revision 0.
            var requiredRevision = call.Get(absent) ? 0 : call.Get(revision);
            var compared = requiredRevision is { } expectedRevision
                ? await call.Store.CompareRevisionAndSetAsync(call.Get(key), expectedRevision, bytes, call.Get(lease) ?? 0)
                : await call.Store.CompareAndSetAsync(call.Get(key), call.Get(expected), bytes, call.Get(lease) ?? 0);
            call.Failed = !compared.Succeeded;
            if (call.Failed && !call.Json)
            {
                TextOutput.Note($"Nothing was written: '{call.Get(key)}' has {KeyOutput.Describe(compared.Current)}.");
                return;
            }

            var current = compared.Current is { } entry ? KeyOutput.ToJson(entry) : null;
            var json = new { succeeded = compared.Succeeded, revision = compared.Revision, current };
            call.Print($"Committed at revision {compared.Revision}.", json);
        })
        .Refuses(result => conditions.Count(result.IsGiven) != 1, "cas needs one of --if-value, --if-revision and --if-absent.")
        .Refuses(
            result => value.Count(result) != (result.GetValue(delete) ? 0 : 1),
            "cas needs exactly one of VALUE, --file or --delete.")
        .Excludes("a deleted key cannot have a lease", delete, lease)
        .Excludes("a key that does not exist cannot be removed", absent, delete);
    }

    public static Command CreateList()
    {
        var prefix = Prefix();
        return ClientCall.Define("list", "Prints the keys and values under a prefix, sorted by key.", [prefix], async call =>
        {
            // Streams the output, because the list may not fit in memory.
            var entries = call.Store.ListAsync(call.Get(prefix) ?? "");
            if (call.Json)
            {
                await using var output = Console.OpenStandardOutput();
                await JsonSerializer.SerializeAsync(output, new { items = KeyOutput.ToJsonAsync(entries) });
                Console.WriteLine();
                return;
            }

            await foreach (var entry in entries)
            {
                TextOutput.Print(KeyOutput.ToLine(entry.Key, entry.Value));
            }
        });
    }

    public static Command CreateWatch()
    {
        const string help = "Prints changes under a prefix until Ctrl-C. Each change appears once and in order.";
        var prefix = Prefix();
        var first = Parameters.NumberOption("--from", "The first revision, past or future (default: only new events).", 1, long.MaxValue);
        var count = Parameters.NumberOption("--count", "Stop after N events.", 1, long.MaxValue);
        return ClientCall.Define("watch", help, [prefix, first, count], call => Interrupts.RunAsync(async stop =>
        {
            var left = call.Get(count) ?? long.MaxValue;
            await foreach (var change in call.Store.WatchAsync(call.Get(prefix) ?? "", call.Get(first) ?? 0, stop))
            {
                call.Print(KeyOutput.ToLine(change), KeyOutput.ToJson(change));
                left--;
                if (left == 0)
                {
                    break;
                }
            }
        }));
    }

    private static Argument<string> Key() => Parameters.Text("KEY", "The key. Must not be empty.");

    private static Argument<string?> Prefix() => Parameters.OptionalText("PREFIX", "The key prefix (default: all keys).");

    private static Option<long?> Lease() =>
        Parameters.NumberOption("--lease", "The id of a lease. The key is removed when the lease ends.", 1, long.MaxValue);

    private static void PrintWritten(ClientCall call, KeyWritten written, string note = "") => call.Print(
        $"Committed at revision {written.Revision}.{note}",
        new { committed = true, revision = written.Revision, existed = written.Existed, index = call.Store.LastWriteIndex.Value });

    // Base64 looks like any other text on standard output, so a note goes to standard error.
    private static void PrintValue(ValueBytes value, bool raw)
    {
        if (raw)
        {
            using var output = Console.OpenStandardOutput();
            output.Write(value.Span);
            return;
        }

        Console.WriteLine(KeyOutput.TextOf(value));
        if (!value.IsText)
        {
            TextOutput.Note($"The value is not text: its {value.Length} bytes are shown in base64. Use --raw for the raw bytes.");
        }
    }
}

using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Snapshots;

/// <summary>A value with a dictionary of tokens does not survive JSON. The refusal says where and why, but never names a token.</summary>
public sealed class SecretKeysTests() : RaftTestKit(stateMachine: () => new Vault(), snapshots: true)
{
    private const string Secret = "s3cret";

    // The kit's own check would find the mistake first.
    protected override bool ComparesStates => false;

    public static TheoryData<string, string> Mistakes => new()
    {
        { "changed", "Tokens.Changed[]" },
        { "unreadable", "Tokens.Unreadable" },
        { "unreadable under a dotted key", "Tokens.Unreadable" },
        { "unwritable", "Tokens.Unwritable" },
        { "repeated", "a key is repeated" },
        { "missing", "A key is missing" },
        { "own exception", "A grant needs an owner" },
    };

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task The_problem_of_a_state_names_no_key(string mistake, string words)
    {
        var client = CreateClient();
        var leader = await AwaitLeader();
        await Await(client.ProposeAsync(new Spoil(mistake)));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Await(client.TakeSnapshotAsync(AddressOf(leader))));

        var problems = Status(leader).Problems;
        Assert.Contains(words, problems.Single(problem => problem.Kind == ProblemKind.StateNotRestorable).Description);
        Assert.All([refusal.Message, .. problems.Select(problem => problem.Description)], AssertHasNoSecret);
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task The_refusal_of_a_command_names_no_key(string mistake, string words)
    {
        var client = CreateClient();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => Await(client.ProposeAsync(new Replace(Spoiled(mistake)))));

        Assert.Contains(words, refusal.Message);
        AssertHasNoSecret(refusal.Message);
    }

    private static void AssertHasNoSecret(string text) => Assert.DoesNotContain(Secret, text, StringComparison.OrdinalIgnoreCase);

    private static Tokens Spoiled(string mistake) => mistake switch
    {
        "changed" => new Tokens { Changed = new() { [Secret] = new DateTime(2030, 1, 1, 0, 0, 0, DateTimeKind.Local) } },
        "unreadable" => new Tokens { Unreadable = new() { [Secret] = new Scope("all") } },
        "unreadable under a dotted key" => new Tokens { Unreadable = new() { [$"a'].{Secret} b"] = new Scope("all") } },
        "unwritable" => new Tokens { Unwritable = new() { [Secret] = new AdminRole("root") } },
        "repeated" => new Tokens { Repeated = new Folded([]).With(Secret).With(Secret.ToUpperInvariant()) },
        "missing" => new Tokens { Missing = new Chosen([], "") { Key = Secret } },
        _ => new Tokens { Grants = new() { [Secret] = new Grant("ann") { Owner = "" } } },
    };

    [JsonDerivedType(typeof(Spoil), "spoil")]
    [JsonDerivedType(typeof(Replace), "replace")]
    public abstract record VaultCommand;

    public sealed record Spoil(string Mistake) : VaultCommand;

    public sealed record Replace(Tokens Tokens) : VaultCommand;

    [JsonDerivedType(typeof(Count), "count")]
    public abstract record VaultQuery;

    public sealed record Count : VaultQuery;

    public sealed record Tokens
    {
        public Dictionary<string, DateTime>? Changed { get; init; }

        public Dictionary<string, Scope>? Unreadable { get; init; }

        public Dictionary<string, Role>? Unwritable { get; init; }

        public Dictionary<string, Grant>? Grants { get; init; }

        public Folded? Repeated { get; init; }

        public Chosen? Missing { get; init; }
    }

    [JsonConverter(typeof(OneWay))]
    public sealed record Scope(string Name);

    public record Role(string Name);

    public sealed record AdminRole(string Name) : Role(Name);

    public sealed record Grant(string Owner)
    {
        public string Owner { get; init; } = Owner.Length > 0 ? Owner : throw new ArgumentException("A grant needs an owner.");
    }

    public sealed record Folded(ImmutableDictionary<string, int> Items)
    {
        public ImmutableDictionary<string, int> Items { get; init; } =
            Items.ToDictionary(item => item.Key.ToUpperInvariant(), item => item.Value).ToImmutableDictionary();

        public Folded With(string key) => this with { Items = Items.Add(key, 1) };
    }

    public sealed record Chosen(Dictionary<string, string> Items, string Key)
    {
        public string Key { get; init; } = Key.Length > 0 ? Items[Key] : Key;
    }

    private sealed class OneWay : JsonConverter<Scope>
    {
        public override Scope Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => new($"{reader.GetInt32()}");

        public override void Write(Utf8JsonWriter writer, Scope value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Name);
    }

    private sealed class Vault() : StateMachine<Tokens, VaultCommand, VaultQuery>(new Tokens())
    {
        public override (Tokens State, object? Result) Apply(Tokens state, VaultCommand command) =>
            (command is Spoil(var mistake) ? Spoiled(mistake) : ((Replace)command).Tokens, null);

        public override object? Query(Tokens state, VaultQuery query) => state.Changed?.Count;
    }
}

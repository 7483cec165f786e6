using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>What <c>akkaraft log</c> says about the store's commands.</summary>
public sealed class CommandWordsTests
{
    private static readonly string[] SecretFields = ["secret", "token", "token_id", "verifier", "salt"];

    [Fact]
    public void Each_command_has_words_without_its_secrets()
    {
        foreach (var row in StoreMessages.All.Where(row => row.Apply is not null || row.IsAccepted))
        {
            var words = CommandWords.Of(WithSecrets((IMessage)Activator.CreateInstance(row.Type)!));

            Assert.True(words.Length > 0, $"{row.Type.Name} has no words");
            Assert.DoesNotContain("hidden", words);
        }
    }

    [Theory]
    [InlineData("blue", "blue")]
    [InlineData("""{"a":1}""", """{"a":1}""")]
    [InlineData("", "\"\"")]
    [InlineData("1, delete b", "\"1, delete b\"")]
    [InlineData("\"a\"", "\"\\\"a\\\"\"")]
    [InlineData("a\n\\n\u001b[2J", "\"a\\n\\\\n\\u001B[2J\"")]
    public void A_value_is_quoted_unless_it_is_one_word(string value, string shown) =>
        Assert.Equal($"set colour = {shown}", CommandWords.Of(Put("colour", value)));

    [Fact]
    public void Bytes_that_are_not_text_are_shown_in_base64() =>
        Assert.Equal("set k = base64 /wA=", CommandWords.Of(Put("k", new byte[] { 255, 0 })));

    [Fact]
    public void A_long_value_is_cut_between_characters_and_shows_its_size()
    {
        var start = new string('x', CommandWords.MaxValueLength - 1);

        Assert.Equal($"set k = {start}y", CommandWords.Of(Put("k", $"{start}y")));
        Assert.Equal($"set k = {start}… (cut, 103 bytes in all)", CommandWords.Of(Put("k", $"{start}😀")));
    }

    [Fact]
    public void A_long_transaction_says_how_many_operations_it_has() => Assert.EndsWith(
        "delete k9, … (cut, 11 in all)",
        CommandWords.Of(Txn(Enumerable.Range(0, CommandWords.MaxItems + 1).Select(key => KeyOperation.Delete($"k{key}")))));

    [Fact]
    public void A_transaction_shows_its_conditions_and_both_branches()
    {
        var nested = KeyOperation.If([KeyCondition.Version("b", 0)], [KeyOperation.Set("b", "1", lease: 7)]);
        KeyCondition[] conditions = [KeyCondition.Value("a", "x"), KeyCondition.Revision("a", 5, KeyComparison.Less)];

        Assert.Equal(
            "if a = x and the revision of a < 5 then (if b does not exist then set b = 1 with lease 7)"
            + " else delete the keys that begin with app/, get the keys from a to before c",
            CommandWords.Of(
                KeyOperation.If(conditions, [nested], [KeyOperation.Delete("app/", "app0"), KeyOperation.Get("a", "c")]).ToTransaction()));
    }

    [Fact]
    public void A_command_that_has_not_done_what_it_says_has_an_outcome()
    {
        var store = new TestStore();
        var create = KeyOperation.If([KeyCondition.Version("b", 0)], [KeyOperation.Set("b", "1")]).ToTransaction();
        var delete = Txn(KeyOperation.Delete("a"));
        IMessage[] commands = [Put("a", "1"), Put("a", "2", lease: 7), create, create, delete, delete, new KeepLeasesAlive { Ids = { 7 } }];

        Assert.Equal(
            [
                "", "refused: requested lease not found", "the condition was true", "the condition was false", "", "there was no such key",
                "refused for the leases that no longer existed",
            ],
            commands.Select(command => CommandWords.OutcomeOf(command, store.Apply(command).Body)).ToList());
    }

    private static IMessage WithSecrets(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            if (field.Name == "password")
            {
                field.Accessor.SetValue(message, WithSecrets(new PasswordHash()));
            }
            else if (SecretFields.Contains(field.Name) || (message is Login && field.Name == "key"))
            {
                field.Accessor.SetValue(message, field.FieldType == FieldType.Bytes ? Bytes("hidden") : "hidden");
            }
        }

        return message;
    }
}

using System.Text;
using System.Text.Unicode;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using Google.Protobuf;
using static AkkaRaft.KeyValue.Proto.Compare.Types;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Says what a command asks for and what became of it, for <c>akkaraft log</c>. It never reads a field with a secret.</summary>
internal static class CommandWords
{
    /// <summary>The most characters that are shown of a key or a value.</summary>
    public const int MaxValueLength = 100;

    /// <summary>The most items that are shown of a list, such as the operations of a transaction.</summary>
    public const int MaxItems = 10;

    /// <summary>Returns an empty text for a message that is not a command.</summary>
    public static string Of(IMessage? command) => command switch
    {
        PutRequest put => Of(put),
        TxnRequest txn => Of(txn),
        DeleteRangeRequest delete => $"delete {Keys(delete.Key, delete.RangeEnd)}",
        RangeRequest range => $"get {Keys(range.Key, range.RangeEnd)}",
        CompactionRequest compaction => $"discard the versions before revision {compaction.Revision}",
        GrantLease { Id: 0 } grant => $"grant a lease for {Duration(grant.TimeToLive)}",
        GrantLease grant => $"grant {Lease(grant.Id)} for {Duration(grant.TimeToLive)}",
        KeepLeaseAlive keep => $"renew {Lease(keep.Id)}",
        KeepLeasesAlive keep => $"renew {List(keep.Ids, Lease, ", ")}",
        RevokeLease revoke => $"revoke {Lease(revoke.Id)} and delete its keys",
        StoreLimits limits => $"change the store's limits to {CommandPrinter.ToJson(limits).ToJsonString()}",
        InitialLimits => "take the store's limits from a member's configuration, unless they have been set",
        SetAlarm alarm => alarm.IsRaised ? "raise the alarm NOSPACE" : "clear the alarm NOSPACE",
        PublishMember { ClientUrls.Count: 0 } member => $"record that {Text(member.Name)} serves no etcd clients",
        PublishMember member => $"record that {Text(member.Name)} serves etcd clients at {List(member.ClientUrls, Text, ", ")}",
        BeginImport => "begin an import",
        ImportPart part => $"import a part (keys: {part.Keys.Count}, leases: {part.Leases.Count})",
        FinishImport finish => $"finish the import (keys: {finish.KeyCount})",
        CancelImport => "cancel the import",
        CheckToken => "renew a login",
        Login login => $"log in as {Text(login.Name)}",
        HashedLogin login => $"log in as {Text(login.Name)}",
        EnableAuth => "enable authentication",
        AuthDisableRequest => "disable authentication",
        AddUser add => $"add the user {Text(add.Name)}",
        ChangePassword change => $"change the password of {Text(change.Name)}",
        AuthUserDeleteRequest delete => $"remove the user {Text(delete.Name)}",
        AuthUserGrantRoleRequest grant => $"give the user {Text(grant.User)} the role {Text(grant.Role)}",
        AuthUserRevokeRoleRequest revoke => $"take the role {Text(revoke.Role)} from the user {Text(revoke.Name)}",
        AuthRoleAddRequest add => $"add the role {Text(add.Name)}",
        AuthRoleDeleteRequest delete => $"remove the role {Text(delete.Role)}",
        AuthRoleGrantPermissionRequest grant => $"let the role {Text(grant.Name)} {Of(grant.Perm ?? new Permission())}",
        AuthRoleRevokePermissionRequest revoke =>
            $"take the permission for {Keys(revoke.Key, revoke.RangeEnd)} from the role {Text(revoke.Role)}",
        _ => "",
    };

    /// <inheritdoc cref="IPrintableCommand.OutcomeOf" />
    public static string OutcomeOf(IMessage command, IMessage result) => (command, result) switch
    {
        (_, StoreError error) => $"refused: {error.Text}",
        (TxnRequest { Compare.Count: > 0 }, TxnResponse txn) => txn.Succeeded ? "the condition was true" : "the condition was false",
        (_, TxnResponse { Responses: [{ ResponseDeleteRange.Deleted: 0 }] }) => "there was no such key",
        (_, LeasesKeptAlive kept) when kept.TimesToLive.Contains(0) => "refused for the leases that no longer existed",
        _ => "",
    };

    private static string Of(PutRequest put)
    {
        var value = put.IgnoreValue ? "to its current value" : $"= {Text(put.Value)}";
        return put.Lease == 0 ? $"set {Text(put.Key)} {value}" : $"set {Text(put.Key)} {value} with {Lease(put.Lease)}";
    }

    private static string Of(TxnRequest txn)
    {
        if (txn.Compare.Count == 0)
        {
            return Of(txn.Success);
        }

        var conditional = $"if {List(txn.Compare, Of, " and ")} then {Of(txn.Success)}";
        return txn.Failure.Count == 0 ? conditional : $"{conditional} else {Of(txn.Failure)}";
    }

    private static string Of(IList<RequestOp> operations) => operations.Count == 0 ? "do nothing" : List(operations, Of, ", ");

    private static string Of(RequestOp operation) =>
        operation.RequestTxn is { } nested ? $"({Of(nested)})" : Of(RequestRules.ContentOf(operation));

    private static string Of(Compare compare)
    {
        var keys = Keys(compare.Key, compare.RangeEnd);
        var sign = compare.Result switch
        {
            CompareResult.Equal => "=",
            CompareResult.Greater => ">",
            CompareResult.Less => "<",
            CompareResult.NotEqual => "!=",
            _ => "?",
        };

        // A key that does not exist has 0 for all three numbers, and clients use any of them to ask for that.
        var isAboutExistence = compare is { RangeEnd.IsEmpty: true, Version: 0, CreateRevision: 0, ModRevision: 0 }
            and { Target: CompareTarget.Version or CompareTarget.Create or CompareTarget.Mod };
        return compare.Target switch
        {
            _ when isAboutExistence && sign is "=" => $"{keys} does not exist",
            _ when isAboutExistence && sign is ">" or "!=" => $"{keys} exists",
            CompareTarget.Value => $"{keys} {sign} {Text(compare.Value)}",
            CompareTarget.Version => $"the version of {keys} {sign} {compare.Version}",
            CompareTarget.Create => $"the first revision of {keys} {sign} {compare.CreateRevision}",
            CompareTarget.Mod => $"the revision of {keys} {sign} {compare.ModRevision}",
            CompareTarget.Lease => $"the lease of {keys} {sign} {compare.Lease}",
            _ => $"an unknown property of {keys} matches",
        };
    }

    private static string Of(Permission permission)
    {
        var verbs = permission.PermType switch
        {
            Permission.Types.Type.Read => "read",
            Permission.Types.Type.Write => "write",
            _ => "read and write",
        };
        return $"{verbs} {Keys(permission.Key, permission.RangeEnd)}";
    }

    private static string Keys(ByteString key, ByteString end) => new KeyRange(key, end) switch
    {
        { End.IsEmpty: true } => Text(key),
        { IsEndless: true } when key.Span is [] or [0] => "all keys",
        { IsEndless: true } => $"the keys from {Text(key)} on",
        var range when range == KeyRange.OfPrefix(key) => $"the keys that begin with {Text(key)}",
        _ => $"the keys from {Text(key)} to before {Text(end)}",
    };

    private static string Lease(long id) => $"lease {id}";

    private static string Duration(long ticks) => EntryWords.Duration(TimeSpan.FromTicks(ticks));

    private static string List<T>(IList<T> items, Func<T, string> describe, string separator)
    {
        var shown = string.Join(separator, items.Take(MaxItems).Select(describe));
        return items.Count <= MaxItems ? shown : $"{shown}{separator}{EntryWords.CutMark}, {items.Count} in all)";
    }

    private static string Text(ByteString bytes)
    {
        var text = ValueBytes.Of(bytes).ToString();
        return Utf8.IsValid(bytes.Span) ? Text(text) : Shortened(text, bytes.Length, shown => shown);
    }

    private static string Text(string text) => Shortened(text, Encoding.UTF8.GetByteCount(text), Quoted);

    private static string Shortened(string text, int sizeBytes, Func<string, string> show) => text.Length <= MaxValueLength
        ? show(text)
        : $"{show(StoredText.Cut(text, MaxValueLength))}{EntryWords.CutMark}, {sizeBytes} bytes in all)";

    /// <summary>Quotes a text unless it is one plain word, so that a value cannot pass for a further operation or an outcome.</summary>
    private static string Quoted(string text)
    {
        var isWord = text.Length > 0 && text[0] != '"' && !text.Any(char.IsWhiteSpace) && PlainText.IsOneLine(text);
        return isWord ? text : $"\"{PlainText.OneLine(text.Replace(@"\", @"\\").Replace("\"", "\\\""))}\"";
    }
}

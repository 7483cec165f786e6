using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Wire;

/// <summary>
/// Finds the values in a request that <see cref="ProtoReader"/> would refuse or change. A request from the server's own process does not
/// pass through that reader. Without this check, the leader would append an entry that no server can read.
/// </summary>
internal static class RequestRanges
{
    /// <summary>
    /// The longest address of a member. A host name has up to 253 characters. The rest is for the system's name and the actor's path.
    /// </summary>
    public const int MaxAddressLength = 1024;

    /// <summary>Returns why a request cannot be stored, or null.</summary>
    public static string? WhyNotStorable(ClientRequest request) => request switch
    {
        ProposeRequest proposal => WhyNotStorable(proposal.Entry),
        ChangeMembersRequest change => change.Changes.Select(WhyNotStorable).FirstOrDefault(why => why is not null),
        _ => null,
    };

    private static string? WhyNotStorable(EntryPayload entry) => entry switch
    {
        SessionCommand command => WhyNoNumber("session id", command.SessionId.Value)
            ?? WhyNoNumber("sequence number", command.Sequence)
            ?? WhyNoNumber("acknowledged sequence number", command.Acknowledged),
        OpenSession open => WhyNoNumber("session timeout in ticks", open.Timeout.Ticks),
        CloseSession close => WhyNoNumber("session id", close.SessionId.Value),
        HandlerChange change => WhyNoName("handler's name", change.Handler) ?? WhyNoNumber("position", change.Position),
        SkipEntry skip => WhyNoNumber("index", skip.Skipped.Value),
        ActivateVersion activation => WhyNoNumber("version", activation.Version),
        _ => null,
    };

    private static string? WhyNotStorable(MemberChange change) => change switch
    {
        _ when !StoredText.IsValid(change.Id.Value) => "the member's id is missing or not valid Unicode",
        AddMember add => WhyNoAddress(add.Address) ?? WhyNoNumber("incarnation", add.Incarnation),
        UpdateMember move => WhyNoAddress(move.Address),
        _ => null,
    };

    private static string? WhyNoNumber(string what, long value) =>
        value is >= 0 and <= ProtoReader.MaxNumber ? null : $"the {what} is {value}, but must be from 0 to {ProtoReader.MaxNumber}";

    private static string? WhyNoName(string what, string name) =>
        SettingsChecks.IsName(name) ? null : $"the {what} must be {SettingsChecks.NameText}";

    private static string? WhyNoAddress(string address) => StoredText.IsValid(address) && address.Length <= MaxAddressLength
        ? null
        : $"the address must be valid Unicode of up to {MaxAddressLength} characters";
}

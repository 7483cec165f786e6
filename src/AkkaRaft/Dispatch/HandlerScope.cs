namespace AkkaRaft.Dispatch;

/// <summary>Marks the flow of an event handler, so that a client or a mailbox can tell which commands come from one.</summary>
internal static class HandlerScope
{
    private static readonly AsyncLocal<bool> Flag = new();

    public static bool IsActive => Flag.Value;

    /// <summary>Marks the current flow as an event handler's. The mark lasts until the calling async method ends.</summary>
    public static void Enter() => Flag.Value = true;
}

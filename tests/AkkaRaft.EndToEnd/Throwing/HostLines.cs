namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The words that start the lines between a run and its hosts. All other output of a host is its log.</summary>
internal static class HostLines
{
    /// <summary>An order to start one periodic timer in each group.</summary>
    public const string Tick = "tick";

    /// <summary>An order to transfer leadership. The group and the new leader follow.</summary>
    public const string Transfer = "transfer";

    /// <summary>An order to stop the callers.</summary>
    public const string Rest = "rest";

    /// <summary>A <see cref="HostReport"/> follows as JSON.</summary>
    public const string Report = "REPORT ";

    /// <summary>A <see cref="Leadership"/> follows as JSON.</summary>
    public const string Leads = "LEADS ";

    /// <summary>A <see cref="Wait"/> follows as JSON.</summary>
    public const string Waits = "WAITS ";

    public const string Transferred = "TRANSFERRED ";
    public const string Violation = "VIOLATION ";
}

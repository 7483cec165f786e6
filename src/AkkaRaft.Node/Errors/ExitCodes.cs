namespace AkkaRaft.Node.Errors;

/// <summary>The program's exit codes. Scripts depend on these numbers.</summary>
internal static class ExitCodes
{
    public const int Success = 0;
    public const int Failure = 1;
    public const int WrongUse = 2;

    /// <summary>The outcome is unknown: the write or change may still take effect.</summary>
    public const int InDoubt = 3;

    /// <summary>An unhandled exception, which is a bug.</summary>
    public const int InternalError = 4;
}

namespace AkkaRaft.Data;

/// <summary>Shows how far a long inspection or recovery has come.</summary>
internal interface IWorkProgress
{
    /// <summary>Returns a stream that reads the file and reports its position.</summary>
    Stream Watch(FileStream file, string part);

    void ReportEntries(string part, long done, long total);
}

namespace AkkaRaft;

/// <summary>The state of a state machine at one moment; commands that come later do not change it.</summary>
public interface IStateCapture : IDisposable
{
    /// <summary>Writes the state on a background thread. The format is up to you; start it with a version number.</summary>
    /// <remarks>For a backup, the stream blocks at the pace of the download. Hold no lock that the state machine takes.</remarks>
    void WriteTo(Stream target);

    void IDisposable.Dispose()
    {
    }
}

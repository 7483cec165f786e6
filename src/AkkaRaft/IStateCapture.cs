namespace AkkaRaft;

/// <summary>The state of a state machine at one moment; commands that come later do not change it.</summary>
public interface IStateCapture : IDisposable
{
    /// <summary>Writes the state on a background thread. The format is up to you; start it with a version number.</summary>
    void WriteTo(Stream target);

    void IDisposable.Dispose()
    {
    }
}

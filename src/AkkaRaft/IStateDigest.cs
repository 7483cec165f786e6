namespace AkkaRaft;

/// <summary>
/// Provides the hash that servers use to compare their states; by default, AkkaRaft hashes a snapshot. Implement this interface on the
/// state machine if hashing is cheap, or on its <see cref="IStateCapture"/> to hash in the background.
/// </summary>
public interface IStateDigest
{
    /// <summary>A hash of the whole state. Equal states must have the same hash on every server.</summary>
    string Digest { get; }
}

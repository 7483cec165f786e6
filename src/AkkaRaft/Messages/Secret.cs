using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace AkkaRaft.Messages;

/// <summary>
/// A token or a password. It prints nothing, so a record that holds one is safe in a log: Akka's <c>log-received-messages</c> prints every
/// message. The default value is the empty secret.
/// </summary>
internal readonly struct Secret(string text) : IEquatable<Secret>
{
    private readonly string? _text = text;

    public int Length => Reveal().Length;

    public bool IsEmpty => Length == 0;

    public static implicit operator Secret(string text) => new(text);

    public static bool operator ==(Secret left, Secret right) => left.Equals(right);

    public static bool operator !=(Secret left, Secret right) => !left.Equals(right);

    /// <summary>Returns the secret's text. Call this only to hash the secret, or to put it on the wire.</summary>
    public string Reveal() => _text ?? "";

    /// <summary>Compares two secrets. The time that this takes does not tell how much of a guess was right.</summary>
    public bool Equals(Secret other) => CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(Reveal().AsSpan()), MemoryMarshal.AsBytes(other.Reveal().AsSpan()));

    public override bool Equals(object? obj) => obj is Secret other && Equals(other);

    public override int GetHashCode() => Reveal().GetHashCode();

    public override string ToString() => IsEmpty ? "" : "(secret)";
}

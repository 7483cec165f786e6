namespace AkkaRaft.Wire.RoundTrips;

/// <summary>Marks a comparer that differs from the default only in its hash codes, which vary between processes anyway.</summary>
internal interface IEquivalentComparer;

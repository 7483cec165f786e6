namespace AkkaRaft.Tests;

/// <summary>Specs in the CI lane that cover a long virtual time. They keep a core busy, so they run after the tests in real time.</summary>
[CollectionDefinition(nameof(LongSpecs), DisableParallelization = true)]
public sealed class LongSpecs;

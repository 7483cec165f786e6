namespace AkkaRaft.Messages;

/// <summary>An envelope of one of our packages. Its type says nothing, so people are shown the name of what it holds.</summary>
internal interface INamedRequest
{
    string Name { get; }
}

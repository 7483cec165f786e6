namespace AkkaRaft.Core.Engine;

/// <summary>The shell's object for a client's request. The protocol never looks into it, and returns it in exactly one effect.</summary>
internal interface IRequest;

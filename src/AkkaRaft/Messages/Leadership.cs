using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>A leader, and the term in which it leads.</summary>
internal readonly record struct Leadership(ServerId Leader, Term Term);

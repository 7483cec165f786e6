namespace AkkaRaft.Core.Membership;

/// <summary>A membership change for one server (dissertation, chapter 4).</summary>
public abstract record MemberChange(ServerId Id);

/// <summary>Adds a server as a learner. By default it becomes a voter once it has caught up (dissertation, section 4.2.1).</summary>
/// <param name="Id">The new member.</param>
/// <param name="Address">Its address, in a format that the hosting code defines.</param>
/// <param name="Incarnation">The id of its data directory, or 0 if unknown.</param>
/// <param name="AsLearner">Whether it stays a learner.</param>
public sealed record AddMember(ServerId Id, string Address, long Incarnation, bool AsLearner) : MemberChange(Id);

/// <summary>Makes a learner a voter once it has caught up.</summary>
public sealed record PromoteMember(ServerId Id) : MemberChange(Id);

/// <summary>Removes a voter or a learner. The leader can remove itself.</summary>
public sealed record RemoveMember(ServerId Id) : MemberChange(Id);

/// <summary>Changes a member's address.</summary>
public sealed record UpdateMember(ServerId Id, string Address) : MemberChange(Id);

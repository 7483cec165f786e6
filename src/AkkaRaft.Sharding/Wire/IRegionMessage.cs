using Akka.Event;
using AkkaRaft.Messages;

namespace AkkaRaft.Sharding.Wire;

/// <summary>What <see cref="RegionSerializer"/> writes.</summary>
internal interface IRegionMessage;

internal sealed record LinkMessage(Proto.Envelope Envelope) : IRegionMessage, IDeadLetterSuppression;

internal sealed record JournalBatch(Proto.Batch Batch) : IRegionMessage;

/// <summary>As a command, asks the placement group to store this map. As a result, it is the stored map.</summary>
internal sealed record MapMessage(Proto.Map Map) : IRegionMessage;

internal sealed record MapQuery : IRegionMessage;

internal sealed record IdQuery(Proto.IdQuery Query) : IRegionMessage, IGroupQuery;

internal sealed record IdPage(Proto.IdPage Page) : IRegionMessage;

internal sealed record RemovalNotice(Proto.RemovalNotice Notice) : IRegionMessage, IDeadLetterSuppression;

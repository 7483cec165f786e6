using Akka.Event;
using AkkaRaft.Messages;

namespace AkkaRaft.Sharding.Wire;

/// <summary>What <see cref="RegionSerializer"/> writes.</summary>
internal interface IRegionMessage;

internal sealed record LinkMessage(Proto.Envelope Envelope) : IRegionMessage, IDeadLetterSuppression
{
    /// <summary>Akka logs a message that it cannot send or store, and Protobuf would print the users' data in it.</summary>
    public override string ToString() => $"{nameof(LinkMessage)} of {Envelope.CalculateSize()} bytes";
}

internal sealed record JournalBatch(Proto.Batch Batch) : IRegionMessage
{
    /// <inheritdoc cref="LinkMessage.ToString" />
    public override string ToString() => $"{nameof(JournalBatch)} of {Batch.CalculateSize()} bytes";
}

/// <summary>As a command, asks the placement group to store this map. As a result, it is the stored map.</summary>
internal sealed record MapMessage(Proto.Map Map) : IRegionMessage;

internal sealed record MapQuery : IRegionMessage;

internal sealed record IdQuery(Proto.IdQuery Query) : IRegionMessage, IGroupQuery;

internal sealed record IdPage(Proto.IdPage Page) : IRegionMessage;

internal sealed record RemovalNotice(Proto.RemovalNotice Notice) : IRegionMessage, IDeadLetterSuppression;

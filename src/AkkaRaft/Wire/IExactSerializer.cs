namespace AkkaRaft.Wire;

/// <summary>Marks a serializer of AkkaRaft itself. Its tests show that each message comes back equal, so none is read back.</summary>
internal interface IExactSerializer;

namespace AkkaRaft.KeyValue;

/// <summary>A request to the store failed, and nothing was written.</summary>
public abstract class KeyValueException : Exception
{
    private protected KeyValueException(string message)
        : base(message)
    {
    }
}

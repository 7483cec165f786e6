using System.Runtime.Serialization;

namespace AkkaRaft.Journal.Files;

/// <summary>A log cannot be used because durable records were lost: a file is missing or corrupt.</summary>
internal sealed class JournalDamagedException : DataDamagedException
{
    public JournalDamagedException(string message)
        : base(message)
    {
    }

    private JournalDamagedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
}

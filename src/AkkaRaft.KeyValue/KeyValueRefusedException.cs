using System.Runtime.Serialization;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.KeyValue;

/// <summary>The store refused a request.</summary>
public sealed class KeyValueRefusedException : KeyValueException
{
    internal KeyValueRefusedException(StoreError error)
        : base($"The store refused the request: {error.Text}.{AdviceFor(error)}")
    {
        Error = (KeyValueError)error.Code;
        Reason = error.Text;
    }

    private KeyValueRefusedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The kind of error.</summary>
    public KeyValueError Error { get; }

    /// <summary>etcd's text for the error, such as "permission denied".</summary>
    public string Reason { get; } = "";

    private static string AdviceFor(StoreError error)
    {
        if (error.Equals(StoreErrors.NoUser))
        {
            return " Authentication is on, so specify a user and a password.";
        }

        if (error.Equals(StoreErrors.Denied))
        {
            return " Grant the permission to one of the user's roles.";
        }

        if (error.Equals(StoreErrors.NoSpace))
        {
            return " Delete keys, or raise the quota or the memory limit. Then clear the alarm.";
        }

        return "";
    }
}

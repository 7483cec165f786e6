using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Util;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>
/// The base class of AkkaRaft's exceptions. An actor can send one to another node, alone or in a <c>Status.Failure</c>. It arrives with its
/// type, its message and its properties.
/// </summary>
public abstract class RaftException : Exception, ISurrogated
{
    /// <summary>Creates the exception.</summary>
    protected RaftException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }

#pragma warning disable SYSLIB0051, CS0672 // Akka.Remote still serializes exceptions in this way.
    /// <summary>Restores the public properties of the subclass. Each subclass needs a constructor with these parameters.</summary>
    /// <remarks>Akka.Remote loses an exception without it (tests/Upstream/akka-remote-turns-a-failure-into-a-cancellation.sh).</remarks>
    protected RaftException(SerializationInfo info, StreamingContext context)
        : base(info, context) =>
        StoredProperties.ReadInto(this, info.GetString(ExceptionSurrogate.PropertiesName)!);

    /// <inheritdoc />
    public sealed override void GetObjectData(SerializationInfo info, StreamingContext context)
    {
        base.GetObjectData(info, context);

        // A string has a serializer even in a system whose guards have turned JSON off.
        info.AddValue(ExceptionSurrogate.PropertiesName, StoredProperties.Write(this));
    }
#pragma warning restore SYSLIB0051, CS0672

    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) =>
        new ExceptionSurrogate(GetType().TypeQualifiedName(), Message, InnerException as RaftException, StoredProperties.Write(this));
}

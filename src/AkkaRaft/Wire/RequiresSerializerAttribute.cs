namespace AkkaRaft.Wire;

/// <summary>Marks a request type of one of our packages that only that package's serializer can write.</summary>
/// <param name="advice">What to tell a user whose actor system lacks that serializer.</param>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class RequiresSerializerAttribute(string advice) : Attribute
{
    public string Advice => advice;
}

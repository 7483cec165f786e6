using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.Sharding.Entities;

/// <summary>
/// Copies a mutable entity before a command, so that an exception needs no rebuild of its group. Servers need not agree on which entities
/// they copy, because a rebuild leads to the same state.
/// </summary>
/// <param name="maxBytes">An entity whose copy takes more is not copied again, so that a command's cost has a limit.</param>
internal sealed class EntityCopies(long maxBytes)
{
    /// <summary>The entities that are too large, or cannot be copied at all.</summary>
    private HashSet<string> _uncopied = [];

    /// <summary>
    /// Copies an entity's state, or returns null if there is no copy. An entity that has proved too large is not copied again.
    /// </summary>
    public EntityCopy? TryCopy(string id, object? state, Type type)
    {
        if (_uncopied.Contains(id))
        {
            return null;
        }

        var copy = CopyOf(state, type);
        if (copy is null || copy.SizeBytes > maxBytes)
        {
            _uncopied.Add(id);
        }

        return copy;
    }

    public void Forget(string id) => _uncopied.Remove(id);

    /// <summary>Gives all entities another try, because they may have shrunk.</summary>
    public void ForgetSizes() => _uncopied = [];

    private static EntityCopy? CopyOf(object? state, Type type)
    {
        try
        {
            if (StateCopy.TryCopy(state, type, out var copy, out var sizeBytes) && !RoundTrip.HasSharing(state, type))
            {
                return new EntityCopy(sizeBytes, () => copy);
            }

            return EntityJson.Of(state, type) is { } json ? new EntityCopy(json.Bytes.Length, () => json.Read(type)) : null;
        }
        catch (Exception)
        {
            // The user's getters and converters can throw anything. That must not fail the command.
            return null;
        }
    }
}

/// <summary>An entity as it was before a command. <c>Read</c> returns that state, or throws if it cannot return exactly that.</summary>
internal sealed record EntityCopy(long SizeBytes, Func<object?> Read);

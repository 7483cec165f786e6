using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Wire.Json;

namespace AkkaRaft;

/// <summary>
/// Configures System.Text.Json for commands, queries, results, states and rows. You need this class only if you use source generation.
/// </summary>
public static class RaftJson
{
    private const int UsualDepth = 0;
    private const JsonUnmappedMemberHandling Refuse = JsonUnmappedMemberHandling.Disallow;

    /// <summary>The options for commands. They reject unknown properties, because a server that ignored one would diverge.</summary>
    internal static JsonSerializerOptions Commands { get; } = JsonOptions.Strict(OmittedMembers.OmitDefaults, OmittedMembers.KeepZeros);

    /// <summary>
    /// The options for states. A command can be refused, but a state cannot, so they accept nulls anywhere and any string or number. Use
    /// them only through <see cref="DeepStack"/>.
    /// </summary>
    internal static JsonSerializerOptions States { get; } =
        JsonOptions.Lenient(DeepStack.MaxDepth, Refuse, OmittedMembers.OmitDefaults, OmittedMembers.KeepZeros);

    /// <summary>
    /// The options for results. They ignore unknown properties, so that older clients can read newer results. Default values can therefore
    /// be written, and a client needs none of its own.
    /// </summary>
    internal static JsonSerializerOptions Results { get; } =
        JsonOptions.Lenient(UsualDepth, JsonUnmappedMemberHandling.Skip, OmittedMembers.OmitEmptyStructs, OmittedMembers.KeepZeros);

    /// <summary>The options for the rows of tables. Their depth has the usual limit, so they need no <see cref="DeepStack"/>.</summary>
    internal static JsonSerializerOptions Rows { get; } = new(States) { MaxDepth = UsualDepth };

    /// <summary>
    /// The options for events and timers before format 5, which leave out a zero even if it does not come back. A replay must give the
    /// results that the entries had at their time.
    /// </summary>
    internal static JsonSerializerOptions EarlyCommands { get; } = JsonOptions.Strict(OmittedMembers.OmitDefaults);

    /// <summary>The same for rows.</summary>
    internal static JsonSerializerOptions EarlyRows { get; } = JsonOptions.Lenient(UsualDepth, Refuse, OmittedMembers.OmitDefaults);

    /// <summary>The options that say which members a digest covers. Rows store their digests, so this must stay as it is.</summary>
    internal static JsonSerializerOptions Digests { get; } = JsonOptions.Lenient(DeepStack.MaxDepth, Refuse, OmittedMembers.OmitDefaults);

    /// <summary>Uses generated metadata instead of reflection. Call it before the process starts a server or a client.</summary>
    /// <param name="context">A context with your commands, queries, results, state and rows. Its own options are not used.</param>
    public static void AddContext(JsonSerializerContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        JsonOptions.Add(context);
    }

    /// <summary>Throws in an application that has turned reflection off, as trimming does. AkkaRaft's own files need it.</summary>
    internal static void RequireReflection()
    {
        if (!JsonSerializer.IsReflectionEnabledByDefault)
        {
            throw new RaftConfigurationException(
                "JsonSerializerIsReflectionEnabledByDefault",
                "false, as in a trimmed application",
                "a server needs it, even with RaftJson.AddContext. Set it to true in the project file, and set TrimMode to partial");
        }
    }
}

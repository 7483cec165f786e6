using System.Text;
using Akka.Configuration;
using Akka.Persistence.Hosting;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>Names the journal for Akka.Persistence.Hosting, which needs such options to add event adapters and health checks.</summary>
internal sealed class PluginOptions(string identifier) : JournalOptions(isDefault: false)
{
    public override string Identifier { get; set; } = identifier;

    /// <summary>A placeholder that the journal ignores. Its real defaults must give way to later HOCON, and these would not.</summary>
    protected override Config InternalDefaultConfig => ConfigurationFactory.ParseString("auto-initialize = on");

    /// <summary>Sets nothing. The base class would overwrite the application's <c>serializer</c>.</summary>
    protected override StringBuilder Build(StringBuilder sb) => sb.Append($"{PluginId} {{}}");
}

using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace AkkaRaft.Tidy.Reference;

/// <summary>Describes the properties of a class of options with their defaults and their doc comments.</summary>
internal static class OptionReference
{
    public static string Of(object defaults)
    {
        var type = defaults.GetType();
        var comments = XDocument.Load(Path.ChangeExtension(type.Assembly.Location, ".xml"), LoadOptions.PreserveWhitespace);
        var rows =
            from property in type.GetProperties()
            let comment = comments.Descendants("member").Single(each => (string?)each.Attribute("name") == $"P:{type}.{property.Name}")
            select new[] { Markdown.Code(property.Name), Markdown.Code(DefaultText(property.GetValue(defaults))), SummaryOf(comment) };
        return Markdown.Table(["Option", "Default", "Meaning"], rows);
    }

    /// <summary>Formats a value as it would be in appsettings.json. Null and collections have no text.</summary>
    private static string? DefaultText(object? value) => value switch
    {
        bool isOn => isOn ? "true" : "false",
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value as string,
    };

    private static string SummaryOf(XElement comment) =>
        Regex.Replace(string.Concat(comment.Element("summary")!.Nodes().Select(TextOf)), @"\s+", " ").Trim();

    private static string TextOf(XNode node) => node switch
    {
        XText text => text.Value,
        XElement link when link.Attribute("cref") is { } target => Markdown.Code(NameOf(target.Value)),
        XElement code => Markdown.Code((string?)code.Attribute("langword") ?? code.Value),
        _ => "",
    };

    /// <summary>Shortens an id such as <c>M:AkkaRaft.Raft.Start(...)</c>. A method or an enum's value keeps its type's name.</summary>
    private static string NameOf(string id)
    {
        var names = id.Split('(')[0].Split('.');
        return id[0] is 'M' or 'F' ? $"{names[^2]}.{names[^1]}" : names[^1];
    }
}

using System.Globalization;

namespace AkkaRaft.Settings;

/// <summary>A key of <c>reference.conf</c> and its valid values.</summary>
internal abstract record Setting(string Key)
{
    public string Path => "akka-raft." + Key;

    public abstract string Expected { get; }

    public abstract string Values { get; }

    /// <summary>Further constraints, for the documentation.</summary>
    public string Beyond { get; init; } = "";
}

internal sealed record TimeSetting(string Key, TimeSpan Least, TimeSpan Most) : Setting(Key)
{
    public override string Expected => $"a duration from {ToText(Least)} to {ToText(Most)} is expected, such as 150ms or 5s";

    public override string Values => $"{ToText(Least)} to {ToText(Most)}";

    private static string ToText(TimeSpan time) =>
        time.TotalDays >= 1 ? $"{time.TotalDays.ToString(CultureInfo.InvariantCulture)}d" : SettingsReader.ToText(time);
}

internal sealed record NumberSetting(string Key, int Least, int Most = int.MaxValue) : Setting(Key)
{
    public override string Expected => $"a whole number from {Values} is expected";

    public override string Values => string.Create(CultureInfo.InvariantCulture, $"{Least} to {Most}");
}

internal sealed record FractionSetting(string Key, double Most) : Setting(Key)
{
    public override string Expected => $"a number from {Values} is expected";

    public override string Values => string.Create(CultureInfo.InvariantCulture, $"0 to {Most}");
}

internal sealed record SizeSetting(string Key, long Least, long Most) : Setting(Key)
{
    public bool HasAuto { get; init; }

    public override string Expected => $"{(HasAuto ? "auto, or " : "")}a size from {Range} is expected, such as 64KiB";

    public override string Values => HasAuto ? $"auto, or {Range}" : Range;

    private string Range => $"{ToText(Least)} to {ToText(Most)}";

    private static string ToText(long bytes)
    {
        string[] units = ["B", "KiB", "MiB", "GiB", "TiB"];
        var unit = 0;
        while (bytes >= 1024 && bytes % 1024 == 0 && unit < units.Length - 1)
        {
            bytes /= 1024;
            unit++;
        }

        return bytes == 0 ? "0" : string.Create(CultureInfo.InvariantCulture, $"{bytes}{units[unit]}");
    }
}

internal sealed record SwitchSetting(string Key) : Setting(Key)
{
    public override string Expected => "on or off is expected";

    public override string Values => "on, off";
}

internal sealed record ChoiceSetting(string Key, params string[] Choices) : Setting(Key)
{
    public override string Expected => $"{string.Join(", ", Choices.SkipLast(1))} or {Choices[^1]} is expected";

    public override string Values => string.Join(", ", Choices);

    public string? Find(string? text)
    {
        var word = text switch
        {
            "true" or "yes" => "on",
            "false" or "no" => "off",
            _ => text,
        };
        return Choices.Contains(word) ? word : null;
    }
}

internal sealed record TextSetting(string Key, string What) : Setting(Key)
{
    public override string Expected => $"{What} is expected";

    public override string Values => What;
}

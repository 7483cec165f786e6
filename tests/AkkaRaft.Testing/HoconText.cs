namespace AkkaRaft.Testing;

/// <summary>Puts paths into HOCON, where the backslashes of Windows would be escapes.</summary>
public static class HoconText
{
    public static string Quote(string text) => $"\"{text.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";
}

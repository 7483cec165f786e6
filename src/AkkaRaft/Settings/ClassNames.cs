using Akka.Actor;
using Akka.Remote;

namespace AkkaRaft.Settings;

/// <summary>Checks the settings of Akka that name a class.</summary>
internal static class ClassNames
{
    /// <summary>Checks that a setting is one of <c>words</c>, or names a subclass of <typeparamref name="T"/>.</summary>
    /// <returns>The class, or null for a word.</returns>
    public static Type? Check<T>(SettingsReader reader, string key, params string[] words)
    {
        var name = reader.Text(key);
        return words.Contains(name) ? null : Load<T>(reader, key, name, words);
    }

    /// <summary>Loads a class that the setting names, alone or in a list.</summary>
    public static Type Load<T>(SettingsReader reader, string key, string name, params string[] words)
    {
        var type = Find(reader, key, name);
        if (type is not null && type.IsAssignableTo(typeof(T)))
        {
            return type;
        }

        var why = type is null ? $"this program has no class '{name}'" : $"{type.Name} is not a {typeof(T).Name}";
        var choices = string.Concat(words.Where(word => word.Length > 0).Select(word => $"{word}, "));
        throw reader.Wrong(key, $"{why}. Use {choices}{(choices.Length > 0 ? "or " : "")}a class of this program, as"
            + " \"Namespace.Class, Assembly\". Remove the setting to get the default");
    }

    private static Type? Find(SettingsReader reader, string key, string name)
    {
        try
        {
            // Akka's own classes need no assembly.
            return name.Length == 0 || name.Contains(',')
                ? Type.GetType(name)
                : typeof(ActorSystem).Assembly.GetType(name) ?? typeof(RemoteSettings).Assembly.GetType(name);
        }
        catch (Exception cause) when (cause is FileLoadException or BadImageFormatException or ArgumentException)
        {
            throw reader.Wrong(key, $"the class cannot be loaded ({cause.Message})", cause);
        }
    }
}

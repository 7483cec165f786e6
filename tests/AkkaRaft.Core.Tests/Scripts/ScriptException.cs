namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>A script cannot be run, or does not produce its recorded output. The message starts with the file and line.</summary>
internal sealed class ScriptException(string file, int line, string what, Exception? cause = null)
    : Exception($"{file}:{line}: {what}", cause);

using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.StateMachines;

/// <summary>Holds the one state of a single group. Its snapshot is that state as JSON.</summary>
internal sealed class SingleState(VersionChain versions)
{
    private object? _state = versions.InitialState();

    public string? Alarm => versions.Active.AlarmOf(_state);

    public object? Apply(LogIndex index, object command)
    {
        (_state, var result) = versions.Active.Apply(index, _state, command);
        return result;
    }

    public object? Query(object query) => versions.Active.Query(_state, query);

    public void Migrate(int version) => _state = versions.Active.Migrate(_state, version);

    public void BeginHistory(HistoryStart history) => _state = versions.Active.BeginHistory(_state, history);

    /// <summary>
    /// Captures the state. If the state can be copied only through JSON, the capture keeps that JSON, which halves the pause.
    /// </summary>
    public IStateCapture Capture() => versions.Active.TryCopy(_state, out var copy)
        ? new Unchanging(copy, versions.StateType)
        : new Serialized(VersionChain.Write(_state, versions.StateType), versions.StateType);

    public void Restore(Stream source) => _state = Read(source, versions.StateType);

    public Func<string?> BeginCheck()
    {
        var state = _state;
        var type = versions.StateType;
        return versions.BeginCheck(() => StateCheck.ProblemOf(state, type));
    }

    private static object? Read(Stream source, Type type) => DeepStack.Run(() => JsonSerializer.Deserialize(source, type, RaftJson.States));

    private sealed class Unchanging(object? state, Type type) : IReadableCapture, IStateDigest
    {
        public string Digest => $"{ValueDigest.Of(state, type):x32}";

        public void WriteTo(Stream target) => DeepStack.Run(() => JsonSerializer.Serialize(target, state, type, RaftJson.States));

        public void ReadBack(Stream source) => Read(source, type);
    }

    private sealed class Serialized(byte[] json, Type type) : IReadableCapture, IStateDigest
    {
        public string Digest => $"{ValueDigest.Of(VersionChain.Read(json, type), type):x32}";

        public void WriteTo(Stream target) => target.Write(json);

        public void ReadBack(Stream source) => Read(source, type);
    }
}

using AkkaRaft.Core;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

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
        : new Serialized(StateJson.Write(_state, versions.StateType), versions.StateType, original: null);

    /// <summary>
    /// Captures the state for a comparison. If there is no exact copy of it, commands also wait for its fingerprint, because the next one
    /// may change it.
    /// </summary>
    public ICheckedCapture CaptureChecked()
    {
        var type = versions.StateType;
        if (versions.TryCopyExactly(_state, out var copy))
        {
            return new Unchanging(copy, type);
        }

        var original = StateJson.FingerprintOf(_state, type);
        return new Serialized(StateJson.Write(_state, type), type, original);
    }

    public void Restore(Stream source) => _state = StateJson.Read(source, versions.StateType);

    private sealed class Unchanging(object? state, Type type) : ICheckedCapture, IStateDigest
    {
        public string Digest => $"{ValueDigest.Of(state, type):x32}";

        public void WriteTo(Stream target) => StateJson.Write(target, state, type);

        public void ReadBack(Stream source) =>
            StateJson.RequireSame(StateJson.FingerprintOf(state, type), () => StateJson.Read(source, type), type);
    }

    private sealed class Serialized(byte[] json, Type type, Fingerprint? original) : ICheckedCapture, IStateDigest
    {
        public string Digest => $"{ValueDigest.Of(StateJson.Read(json, type), type):x32}";

        public void WriteTo(Stream target) => target.Write(json);

        public void ReadBack(Stream source) => StateJson.RequireSame(original!, () => StateJson.Read(source, type), type);
    }
}

using System.Runtime.ExceptionServices;
using System.Text.Json;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// A value that is handed over before the application's options are known. It is written at once with the default options, because the
/// caller may change the object afterwards. A failure is held back, because the application may have a converter for the value.
/// </summary>
internal sealed class CapturedValue
{
    private readonly object? _value;
    private readonly ExceptionDispatchInfo? _failure;

    public CapturedValue(object? value)
    {
        _value = value;
        try
        {
            Json = ValueSerializer.Default.Write(value);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            _failure = ExceptionDispatchInfo.Capture(cause);
        }
    }

    /// <summary>The JSON by the default options; empty if they cannot write the value.</summary>
    public Bytes Json { get; }

    /// <exception cref="JsonException">A member would be lost or changed.</exception>
    public Bytes WriteWith(ValueSerializer values)
    {
        var standard = ValueSerializer.Default;
        if (values == standard || _value is null or Bytes)
        {
            _failure?.Throw();
            return Json;
        }

        var hasChanged = _failure is null && standard.WriteUnverified(_value, typeof(object)) != Json;
        return values.Write(hasChanged ? JsonSerializer.Deserialize(Json.Span, standard.ContractOf(_value.GetType())) : _value);
    }
}

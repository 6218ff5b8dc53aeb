using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Ids;

/// <summary>Converts between the IDs of one type and the keys of streams. The type's own <see cref="TypeConverter"/> goes first.</summary>
internal sealed class IdType
{
    private static readonly ConcurrentDictionary<Type, IdType> s_known = new();

    /// <summary>Other types of .NET have several spellings of one value, such as 1.0 and 1.00.</summary>
    private static readonly Type[] s_spelledOnce = [typeof(string), typeof(Guid), typeof(int), typeof(long), typeof(uint), typeof(ulong)];

    private readonly Type _type;
    private readonly TypeConverter? _converter;
    private readonly WrappedId? _wrapped;

    private IdType(Type type)
    {
        var converter = TypeDescriptor.GetConverter(type);
        _type = type;
        _converter = converter.CanConvertFrom(typeof(string)) ? converter : null;
        _wrapped = _converter is null ? WrappedId.Of(type) : null;
    }

    public bool HasConverter => _converter is not null;

    public bool CanParse => _converter is not null || _wrapped is not null;

    public static IdType Of(Type type) => s_known.GetOrAdd(type, static type => new(type));

    /// <summary>Whether an ID is null or a default, or wraps one.</summary>
    public bool IsEmpty(object? id) => id is null or "" || RuntimeHelpers.Equals(id, TypeFields.DefaultOf(id.GetType()))
        || (_wrapped is { Value: var value } && Of(value.PropertyType).IsEmpty(value.GetValue(id)));

    /// <summary>Throws what the type's converter throws at a key that does not fit. Null if a typed ID would show another value.</summary>
    public object? Parse(string key)
    {
        if (_wrapped is null)
        {
            return _converter?.ConvertFromInvariantString(key);
        }

        var value = Of(_wrapped.Value.PropertyType).Parse(key);
        var id = _wrapped.Wrap(value);
        return Equals(_wrapped.Value.GetValue(id), value) ? id : null;
    }

    /// <returns>Null if the key does not fit.</returns>
    public object? TryParse(string key)
    {
        try
        {
            return Parse(key);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The application's converter or getter may throw any kind.
            return null;
        }
    }

    /// <returns>Null if the ID has no key from which it could be made again.</returns>
    public string? KeyOf(object? id)
    {
        if (id is null || _wrapped is not null)
        {
            return id is null ? null : Of(_wrapped!.Value.PropertyType).KeyOf(_wrapped.Value.GetValue(id));
        }

        if (TypeFields.IsOfFramework(_type))
        {
            return s_spelledOnce.Contains(id.GetType()) ? _converter!.ConvertToInvariantString(id) : null;
        }

        return _converter?.ConvertToInvariantString(id) is { } key && id.Equals(TryParse(key)) ? key : null;
    }
}

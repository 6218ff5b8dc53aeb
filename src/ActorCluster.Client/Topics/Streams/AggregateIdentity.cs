using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Gives an aggregate's properties <c>Id</c> and <c>Version</c> the key and the version of its stream.</summary>
internal sealed class AggregateIdentity
{
    private readonly PropertyInfo? _id;
    private readonly PropertyInfo? _version;
    private readonly TypeConverter? _keyConverter;
    private readonly MethodInfo? _copyRecord;

    public AggregateIdentity(Type aggregate)
    {
        var settable = aggregate.WithBaseClasses().SelectMany(type => type.GetProperties(TypeFields.Declared))
            .Where(property => property is { CanRead: true, CanWrite: true }).ToList();
        _id = settable.Find(each => each.Name == "Id" && TypeDescriptor.GetConverter(each.PropertyType).CanConvertFrom(typeof(string)));
        _version = settable.Find(each => each.Name == "Version" && (each.PropertyType == typeof(int) || each.PropertyType == typeof(long)));
        _keyConverter = _id is null ? null : TypeDescriptor.GetConverter(_id.PropertyType);
        _copyRecord = IsInitOnly(_id) || IsInitOnly(_version) ? CloneOf(aggregate) : null;
    }

    /// <summary>Whether <see cref="Unshared"/> protects an immutable object from <see cref="Set"/>.</summary>
    public bool CanUnshare => _copyRecord is not null || (_id is null && _version is null);

    /// <summary>An object that <see cref="Set"/> may change. Streams can share an immutable record, such as a static Empty.</summary>
    public T Unshared<T>(T state) => _copyRecord is null ? state : (T)_copyRecord.Invoke(state, null)!;

    /// <exception cref="InvalidOperationException">The key does not fit the type of <c>Id</c>.</exception>
    public void Set(object state, string key, long version)
    {
        _id?.SetValue(state, IdOf(key));
        _version?.SetValue(state, Convert.ChangeType(version, _version.PropertyType, CultureInfo.InvariantCulture));
    }

    /// <summary>The public method behind a record's <c>with</c> expression; null for another class.</summary>
    private static MethodInfo? CloneOf(Type type) =>
        Array.Find(type.GetMethods(), method => method.Name == "<Clone>$" && method.DeclaringType == type);

    private static bool IsInitOnly(PropertyInfo? property) =>
        property?.SetMethod?.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) == true;

    private object? IdOf(string key)
    {
        try
        {
            return _keyConverter!.ConvertFromInvariantString(key);
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException)
        {
            throw new InvalidOperationException(
                $"{_id!.DeclaringType!.Name}.Id gets the stream's key, but '{key}' is not a {_id.PropertyType.Name}: "
                + "use the ID as the key, or rename the property",
                cause);
        }
    }
}

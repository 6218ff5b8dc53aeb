using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Aggregates.Ids;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates;

/// <summary>Gives an aggregate's properties <c>Id</c> and <c>Version</c> the key and the version of its stream.</summary>
internal sealed class AggregateIdentity
{
    private readonly PropertyInfo? _id;
    private readonly PropertyInfo? _version;
    private readonly FieldInfo? _idField;
    private readonly IdType? _idType;
    private readonly Type? _typedId;
    private readonly MethodInfo? _copyRecord;

    /// <summary>Release 0.8 left a typed ID to the application, for which null may mean that a later event assigns it.</summary>
    private readonly bool _isLeftAlone;

    private readonly bool _isOptional;

    public AggregateIdentity(Type aggregate)
    {
        var settable = aggregate.WithBaseClasses().SelectMany(type => type.GetProperties(TypeFields.Declared))
            .Where(property => property is { CanRead: true, CanWrite: true }).ToList();
        _id = settable.Find(each => each.Name == "Id" && IdType.Of(each.PropertyType).CanParse);
        _version = settable.Find(each => each.Name == "Version" && (each.PropertyType == typeof(int) || each.PropertyType == typeof(long)));
        _idField = TypeFields.All(aggregate).FirstOrDefault(field => TypeFields.NameOf(field) is "Id" or "_id");
        _idType = (_id?.PropertyType ?? _idField?.FieldType) is { } type ? IdType.Of(type) : null;
        var declared = _id?.PropertyType ?? _idField?.FieldType;
        var plain = declared is null ? null : Nullable.GetUnderlyingType(declared) ?? declared;
        _typedId = plain is not null && _idType!.CanParse && !TypeFields.IsOfFramework(plain) ? plain : null;
        _copyRecord = IsInitOnly(_id) || IsInitOnly(_version) ? CloneOf(aggregate) : null;
        _isLeftAlone = _id is not null && !_idType!.HasConverter && TypeFields.DefaultOf(_id.PropertyType) is null;
        _isOptional = _isLeftAlone && new NullabilityInfoContext().Create(_id!).ReadState == NullabilityState.Nullable;
    }

    /// <summary>Whether <see cref="Unshared"/> protects an immutable object from <see cref="Set"/>.</summary>
    public bool CanUnshare => _copyRecord is not null || (_id is null && _version is null);

    /// <summary>Whether <c>Id</c> is a typed ID, and this is one of another type.</summary>
    public bool IsForeign(object id) => _typedId?.IsInstanceOfType(id) == false && !TypeFields.IsOfFramework(id.GetType());

    /// <summary>An object that <see cref="Set"/> may change. Streams can share an immutable record, such as a static Empty.</summary>
    public T Unshared<T>(T state) => _copyRecord is null ? state : (T)_copyRecord.Invoke(state, null)!;

    /// <exception cref="InvalidOperationException">The key does not fit the type of <c>Id</c>.</exception>
    public void Set(object state, string key, long version)
    {
        if (_idType is { HasConverter: true })
        {
            _id?.SetValue(state, IdOf(key));
        }
        else if (_id is not null && !_isLeftAlone && _idType!.IsEmpty(_id.GetValue(state)) && _idType.TryParse(key) is { } id)
        {
            // An ID that the application has set stays, because its keys may be something else.
            _id.SetValue(state, id);
        }

        _version?.SetValue(state, Convert.ChangeType(version, _version.PropertyType, CultureInfo.InvariantCulture));
    }

    /// <summary>Why a new state's <c>Id</c> does not lead back to its stream; null if it does, or if the application has set it.</summary>
    public string? ProblemOf(object state, string key)
    {
        if (_idType is null || _id?.PropertyType == typeof(string))
        {
            return null;
        }

        var id = _id is null ? _idField!.GetValue(state) : _id.GetValue(state);
        if (id is not null && id.Equals(_idType.TryParse(key)))
        {
            return _idType.KeyOf(id) is { } own && own != key
                ? $"has the key '{own}', so a call with that ID misses the stream '{key}': make every key with StreamKey.Of(id)"
                : null;
        }

        var fix = !_idType.CanParse ? "make its type a record around one string, Guid or number, or give it a TypeConverter"
            : _id is null ? "make it a property with a setter, which may be private"
            : _isLeftAlone ? "set it from an event, make its type a struct, or give it a TypeConverter"
            : "use StreamKey.Of(id) as the key";
        return !_isOptional && _idType.IsEmpty(id) ? $"stays empty, because it cannot be set to the key '{key}': {fix}" : null;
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
            return _idType!.Parse(key);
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

using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Core.Kafka;

namespace ActorCluster.Kafka.Protocol;

/// <summary>The versions of a message that have a field. In the others it is read as its default.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class VersionsAttribute(int first, int last = int.MaxValue) : Attribute
{
    public bool Include(int version) => version >= first && version <= last;
}

/// <summary>From this version on, the response begins with a throttle time, which is always 0.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class ThrottledAttribute(int since = 0) : Attribute
{
    public int Since => since;
}

/// <summary>
/// Reads and writes a message as its record declares it: the constructor's parameters are its fields, in order. A null that arrives for
/// a field that is not nullable is read as empty.
/// </summary>
internal sealed class Layout
{
    private static readonly ConcurrentDictionary<Type, Layout> Known = new();

    private readonly ConstructorInfo _constructor;
    private readonly Field[] _fields;
    private readonly int _throttledSince;

    private Layout(Type type)
    {
        var nullability = new NullabilityInfoContext();
        _constructor = type.GetConstructors().Single();
        _throttledSince = type.GetCustomAttribute<ThrottledAttribute>()?.Since ?? int.MaxValue;
        _fields = Array.ConvertAll(_constructor.GetParameters(), each => new Field(
            type.GetProperty(each.Name!)!,
            each.GetCustomAttribute<VersionsAttribute>() ?? new(0),
            each.HasDefaultValue ? each.DefaultValue : null,
            nullability.Create(each).ReadState == NullabilityState.Nullable));
    }

    /// <exception cref="FormatException">The bytes are no such message.</exception>
    public static object Read(Type type, FrameReader from, int version) => ReadValue(type, from, version)!;

    public static void Write(object message, FrameWriter to, int version) => WriteValue(message.GetType(), message, to, version);

    private static Layout Of(Type type) => Known.GetOrAdd(type, static type => new(type));

    private static object? ReadValue(Type type, FrameReader from, int version) => Type.GetTypeCode(type) switch
    {
        TypeCode.Boolean => from.Number<sbyte>() != 0,
        TypeCode.SByte => type.IsEnum ? Enum.ToObject(type, from.Number<sbyte>()) : from.Number<sbyte>(),
        TypeCode.Int16 => type.IsEnum ? Enum.ToObject(type, from.Number<short>()) : from.Number<short>(),
        TypeCode.Int32 => from.Number<int>(),
        TypeCode.Int64 => from.Number<long>(),
        TypeCode.String => from.Text(),
        _ when type == typeof(ReadOnlyMemory<byte>) => from.Bytes(),
        _ when type == typeof(Guid) => from.Uuid(),
        _ when type.IsArray => ReadArray(type.GetElementType()!, from, version),
        _ => Of(type).ReadFields(from, version),
    };

    private static Array? ReadArray(Type element, FrameReader from, int version)
    {
        var array = from.Count() is >= 0 and var count ? Array.CreateInstance(element, count) : null;
        for (var i = 0; i < array?.Length; i++)
        {
            array.SetValue(ReadValue(element, from, version) ?? EmptyOf(element), i);
        }

        return array;
    }

    private static object? EmptyOf(Type type) =>
        type == typeof(string) ? "" : type.IsArray ? Array.CreateInstance(type.GetElementType()!, 0) : Activator.CreateInstance(type);

    private static void WriteValue(Type type, object? value, FrameWriter to, int version)
    {
        switch (Type.GetTypeCode(type))
        {
            case TypeCode.Boolean or TypeCode.SByte:
                to.Number(value is bool flag ? (sbyte)(flag ? 1 : 0) : (sbyte)value!);
                break;
            case TypeCode.Int16:
                to.Number((short)value!);
                if (value is KafkaError error and not KafkaError.None)
                {
                    to.Error = ResponseError.MoreImportant(to.Error, new(error));
                }

                break;
            case TypeCode.Int32:
                to.Number((int)value!);
                break;
            case TypeCode.Int64:
                to.Number((long)value!);
                break;
            case TypeCode.String:
                to.Text((string?)value);
                break;
            case var _ when value is ReadOnlyMemory<byte> bytes:
                to.Bytes(bytes);
                break;
            case var _ when value is Guid id:
                to.Uuid(id);
                break;
            case var _ when type.IsArray:
                to.Count((value as Array)?.Length ?? -1);
                foreach (var element in value as Array ?? Array.Empty<object>())
                {
                    WriteValue(type.GetElementType()!, element, to, version);
                }

                break;
            default:
                Of(type).WriteFields(value!, to, version);
                break;
        }
    }

    private object ReadFields(FrameReader from, int version)
    {
        _ = version >= _throttledSince ? from.Number<int>() : 0;
        var values = Array.ConvertAll(_fields, field =>
            (field.Versions.Include(version) ? ReadValue(field.Property.PropertyType, from, version) : field.Default)
            ?? (field.IsNullable ? null : EmptyOf(field.Property.PropertyType)));
        from.EndOfFields();
        return _constructor.Invoke(values);
    }

    private void WriteFields(object message, FrameWriter to, int version)
    {
        if (version >= _throttledSince)
        {
            to.Number(0);
        }

        var errorBefore = to.Error;
        foreach (var field in _fields.Where(field => field.Versions.Include(version)))
        {
            WriteValue(field.Property.PropertyType, field.Property.GetValue(message), to, version);
        }

        if (to.Error is { Name: null } error && error != errorBefore)
        {
            var name = Array.Find(_fields, field => field.Property.Name is "Name" or "Topic" or "Group");
            to.Error = error with { Name = name?.Property.GetValue(message) as string };
        }

        to.EndOfFields();
    }

    private sealed record Field(PropertyInfo Property, VersionsAttribute Versions, object? Default, bool IsNullable);
}

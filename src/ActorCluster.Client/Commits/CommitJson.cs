using System.Collections;
using System.Collections.Concurrent;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Client.Wire.Topics;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Client.Commits;

/// <summary>A field of a commit's JSON form.</summary>
internal sealed record JsonField(FieldDescriptor Field, JsonForm Form)
{
    public string Name => Field.JsonName;

    /// <summary>The second name of bytes that need not be text; null for any other field.</summary>
    public string? Base64Name { get; } =
        Field is { FieldType: FieldType.Bytes, IsRepeated: false } && Form != JsonForm.Embedded ? $"{Field.JsonName}Base64" : null;

    /// <summary>The message of an item that is an object; otherwise null.</summary>
    public MessageDescriptor? Item => Field switch
    {
        { FieldType: FieldType.Message } => Field.MessageType,
        { FieldType: FieldType.Bytes, IsRepeated: true } => KeyDelete.Descriptor,
        _ => null,
    };
}

/// <summary>
/// The JSON form of a commit: the body of <c>POST /v1/commit</c>, and the input of a commit's activity in a workflow's history. It follows
/// from commits.proto, so it names no part of a commit. Only a publish has a form of its own.
/// </summary>
internal static class CommitJson
{
    private static readonly ConcurrentDictionary<MessageDescriptor, JsonField[]> s_fields = [];

    public static JsonField[] FieldsOf(MessageDescriptor message) => s_fields.GetOrAdd(message, static each =>
    [
        .. each.Fields.InDeclarationOrder()
            .Select(field => new JsonField(field, field.GetOptions()?.GetExtension(CommitsExtensions.Json) ?? JsonForm.Optional))
            .Where(field => field.Form != JsonForm.Absent),
    ]);

    public static ReadOnlyMemory<byte> Of(CommitRequest commit) => Json.Of(ObjectOf(commit));

    private static Dictionary<string, object> ObjectOf(IMessage message)
    {
        Dictionary<string, object> json = [];
        foreach (var field in FieldsOf(message.Descriptor))
        {
            var value = field.Field.Accessor.GetValue(message);
            var isSet = field.Field.HasPresence ? field.Field.Accessor.HasValue(message) : !IsDefault(value);
            if (!isSet && field.Form != JsonForm.Required)
            {
                continue;
            }

            switch (value)
            {
                case ByteString bytes when field.Base64Name is null:
                    json[field.Name] = new Bytes(bytes.Memory);
                    break;
                case ByteString bytes when !IsPlain(bytes):
                    json[field.Base64Name!] = bytes.ToBase64();
                    break;
                case ByteString text:
                    json[field.Name] = text.ToStringUtf8();
                    break;
                default:
                    json[field.Name] = value is IList items ? items.Cast<object>().Select(ItemOf).ToList() : ItemOf(value);
                    break;
            }
        }

        return json;
    }

    private static object ItemOf(object item) => item switch
    {
        PublishRequest batch => PublishBodies.BatchOf(batch),
        IMessage message => ObjectOf(message),
        ByteString key => ObjectOf(new KeyDelete { Key = key }),
        _ => item,
    };

    private static bool IsDefault(object value) => value is "" or false or 0 or 0L or ByteString { IsEmpty: true } or IList { Count: 0 };

    /// <summary>Escapes can make a string six times as long, so only plain text is sent as one.</summary>
    private static bool IsPlain(ByteString bytes) =>
        !bytes.Span.ContainsAnyExceptInRange((byte)' ', (byte)'~') && !bytes.Span.ContainsAny((byte)'"', (byte)'\\');
}

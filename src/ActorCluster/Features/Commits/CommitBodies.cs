using System.Buffers.Text;
using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core.Events;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Settings;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using PublishRequest = ActorCluster.Client.Wire.Topics.PublishRequest;

namespace ActorCluster.Commits;

/// <summary>
/// Translates <see cref="CommitJson"/> into the message, which then passes the same checks as any other. Unknown and repeated fields are
/// refused: they could drop a condition.
/// </summary>
internal static class CommitBodies
{
    /// <summary>
    /// Starts without an ID get one. A request ID or an <c>Idempotency-Key</c> decides it, and the latter the events' too.
    /// </summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static async Task<CommitRequest> ReadAsync(HttpContext context, RequestSettings? limits = null)
    {
        var body = await JsonBodies.ReadAsync(context);
        var key = context.Request.Headers["Idempotency-Key"].ToString();
        var request = Read(body, limits is null ? null : batches => IdempotencyKeys.WithIds(context.Request, batches, limits));
        if (key.Length > 0 && request.Publish.Count == 0)
        {
            throw new BadRequestException("an Idempotency-Key is remembered with the commit's events: publish one, or give a requestId");
        }

        key = request.HasRequestId ? request.RequestId : key;
        foreach (var index in WithoutId("start"))
        {
            request.Start[index].Id = NewId(key, index);
        }

        foreach (var index in WithoutId("startWorkflows"))
        {
            request.StartWorkflows[index].Id = NewId(key, index);
        }

        return request;

        IEnumerable<int> WithoutId(string list) => JsonBodies.Optional(body, list)?.EnumerateArray().Index()
            .Where(each => JsonBodies.Optional(each.Item, "id") is null).Select(each => each.Index) ?? [];
    }

    /// <param name="body">The JSON.</param>
    /// <param name="withIds">Gives events their message IDs; null for none.</param>
    /// <exception cref="BadRequestException">The body is not a commit. The message names the place.</exception>
    public static CommitRequest Read(JsonElement body, Func<IReadOnlyList<Publish>, IReadOnlyList<Publish>>? withIds = null)
    {
        List<Publish> batches = [];
        RequireFields(body, CommitRequest.Descriptor, "the body");
        var request = (CommitRequest)ReadObject(body, CommitRequest.Descriptor, batches);
        request.Publish.Add((withIds?.Invoke(batches) ?? batches).Select(batch =>
            PublishRequest.Parser.ParseFrom(PublishCoding.Encode(batch).Span)));
        return request;
    }

    private static IMessage ReadObject(JsonElement json, MessageDescriptor type, List<Publish> batches)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        var fields = CommitJson.FieldsOf(type);
        foreach (var choice in type.Oneofs.Where(choice => !choice.IsSynthetic))
        {
            OneOf(json, NamesOf(fields.Where(each => each.Field.ContainingOneof == choice)));
        }

        foreach (var each in fields)
        {
            var given = JsonBodies.Optional(json, each.Name);
            var isInBase64 = each.Base64Name is not null && JsonBodies.Optional(json, each.Base64Name) is not null;
            if (each.Field.IsRepeated && given is { } list)
            {
                ReadList(list, each, (IList)each.Field.Accessor.GetValue(message), batches);
            }
            else if (given is not null || isInBase64 || each.Form == JsonForm.Required)
            {
                each.Field.Accessor.SetValue(message, ValueIn(json, each, batches));
            }
        }

        return message;
    }

    private static void ReadList(JsonElement list, JsonField field, IList items, List<Publish> batches)
    {
        if (list.ValueKind != JsonValueKind.Array)
        {
            throw new BadRequestException($"\"{field.Name}\" must be an array of {(field.Item is null ? "strings" : "objects")}");
        }

        foreach (var (index, item) in list.EnumerateArray().Index())
        {
            var place = $"{field.Name}[{index}]";
            if (field.Item is not { } type)
            {
                items.Add(TextOf(item, place));
                continue;
            }

            RequireFields(item, type, place);
            try
            {
                if (type == PublishRequest.Descriptor)
                {
                    batches.Add(EventBodies.ReadBatch(item, index));
                    continue;
                }

                var read = ReadObject(item, type, batches);
                items.Add(read is KeyDelete delete ? delete.Key : read);
            }
            catch (BadRequestException wrong)
            {
                throw new BadRequestException($"{place}: {wrong.Message}", wrong.Status);
            }
        }
    }

    private static object ValueIn(JsonElement json, JsonField field, List<Publish> batches)
    {
        var value = JsonBodies.Optional(json, field.Name);
        switch (field.Field.FieldType)
        {
            case FieldType.Bytes:
                return field.Base64Name is null ? Raw(value!.Value) : BytesIn(json, field);
            case FieldType.String:
                return field.Form == JsonForm.Required ? JsonBodies.Text(json, field.Name) : TextOf(value!.Value, field.Name);
            case FieldType.Bool:
                return value?.ValueKind is JsonValueKind.True or JsonValueKind.False
                    ? value.Value.GetBoolean()
                    : throw new BadRequestException($"\"{field.Name}\" must be true or false");
            case FieldType.Int32:
                return (int)JsonBodies.Number(json, field.Name, int.MinValue, int.MaxValue);
            case FieldType.Message:
                RequireFields(value ?? default, field.Item!, field.Name);
                return ReadObject(value!.Value, field.Item!, batches);
            default:
                return JsonBodies.Number(json, field.Name, otherwise: null);
        }
    }

    /// <summary>A string stands for its UTF-8, and a value that is any other JSON for its text.</summary>
    private static ByteString BytesIn(JsonElement json, JsonField field)
    {
        var (name, value) = OneOf(json, NamesOf([field]));
        if (name == "value" && value.ValueKind != JsonValueKind.String)
        {
            return Raw(value);
        }

        var text = TextOf(value, name);
        return name == field.Name ? ByteString.CopyFromUtf8(text)
            : Base64.IsValid(text) ? ByteString.FromBase64(text)
            : throw new BadRequestException($"\"{name}\" is not base64");
    }

    private static string TextOf(JsonElement value, string name) => value.ValueKind == JsonValueKind.String
        ? JsonBodies.TextOf(value, name)
        : throw new BadRequestException($"\"{name}\" must be a string");

    private static ByteString Raw(JsonElement json) => ByteString.CopyFrom(JsonMarshal.GetRawUtf8Value(json));

    private static string[] NamesOf(IEnumerable<JsonField> fields) =>
        [.. fields.SelectMany(each => new[] { each.Name, each.Base64Name }).OfType<string>()];

    private static (string Name, JsonElement Value) OneOf(JsonElement json, string[] names) =>
        Array.FindAll(names, name => JsonBodies.Optional(json, name) is not null) is [var only]
            ? (only, json.GetProperty(only))
            : throw new BadRequestException($"give exactly one of {string.Join(", ", names)}");

    private static void RequireFields(JsonElement json, MessageDescriptor type, string place)
    {
        var known = type == PublishRequest.Descriptor ? EventBodies.BatchFields : NamesOf(CommitJson.FieldsOf(type));
        if (JsonBodies.ProblemOfObject(json, place, known) is { } problem)
        {
            throw new BadRequestException(problem);
        }

        HashSet<string> seen = [];
        if (json.EnumerateObject().Select(JsonBodies.NameOf).FirstOrDefault(name => !seen.Add(name)) is { } twice)
        {
            throw new BadRequestException($"{place} has \"{twice}\" twice");
        }
    }

    private static string NewId(string requestId, int index) =>
        requestId.Length == 0 ? $"{Guid.CreateVersion7():N}" : RequestIds.StartIdOf(requestId, index);
}

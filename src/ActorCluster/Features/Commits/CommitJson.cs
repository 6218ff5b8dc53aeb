using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using CancelDelayed = ActorCluster.Core.Events.Topics.CancelDelayed;
using CancelWorkflow = ActorCluster.Core.Workflows.CancelWorkflow;
using ForgetStream = ActorCluster.Core.Forgetting.ForgetStream;
using Publish = ActorCluster.Core.Events.Publish;
using RaiseWorkflowEvent = ActorCluster.Core.Workflows.RaiseWorkflowEvent;
using RequireDelivery = ActorCluster.Core.Events.Groups.RequireDelivery;
using RequireStreamVersion = ActorCluster.Core.Events.Streams.RequireStreamVersion;
using StartSaga = ActorCluster.Sagas.Wire.StartSaga;
using StartWorkflow = ActorCluster.Core.Workflows.StartWorkflow;
using Target = ActorCluster.Kv.Wire.Compare.Types.CompareTarget;

namespace ActorCluster.Commits;

/// <summary>Reads a <see cref="CommitBody"/>. Unknown and repeated fields are refused: they could drop a condition.</summary>
internal static class CommitJson
{
    /// <exception cref="BadRequestException">The body is not a commit. The message names the place.</exception>
    public static async Task<ParsedCommit> ReadAsync(HttpContext context) =>
        Read(await JsonBodies.ReadAsync(context), context.Request.Headers["Idempotency-Key"].ToString());

    /// <inheritdoc cref="ReadAsync"/>
    public static ParsedCommit Read(JsonElement body, string idempotencyKey)
    {
        Fields<CommitBody>.Require(body, "the body");
        var request = new ParsedCommit(
            Items<ConditionBody, Compare>(body, "conditions", (item, _) => ConditionOf(item)),
            [
                .. Items<KeyPutBody, RequestOp>(body, "put", (item, _) => new() { RequestPut = PutOf(item) }),
                .. Items<KeyDeleteBody, RequestOp>(body, "delete", (item, _) => new() { RequestDeleteRange = new() { Key = KeyOf(item) } }),
            ],
            Items<BatchBody, Publish>(body, "publish", EventBodies.ReadBatch),
            Items<CommitSagaBody, StartSaga>(body, "start", (item, index) => StartOf(item, index, idempotencyKey)))
        {
            StreamConditions = Items<StreamConditionBody, RequireStreamVersion>(body, "streamConditions", (item, _) =>
                new(JsonBodies.Text(item, "topic"), JsonBodies.Text(item, "key"), JsonBodies.Number(item, "version", 0, long.MaxValue))),
            Raises = Items<RaiseEventBody, RaiseWorkflowEvent>(body, "raiseEvents", (item, _) => RaiseOf(item)),
            Cancellations = Items<CancelDelayedBody, CancelDelayed>(body, "cancelDelayed", (item, _) => CancellationOf(item)),
            WorkflowCancels = Items<CancelWorkflowBody, CancelWorkflow>(body, "cancelWorkflows", (item, _) =>
                ParsedCommit.CancelOf(JsonBodies.Text(item, "id"), TypedBodies.Read<CancelWorkflowBody>(item).Reason)),
            Forgets = Items<ForgetBody, ForgetStream>(body, "forget", (item, _) => ParsedCommit.ForgetOf(
                JsonBodies.Text(item, "topic"), JsonBodies.Text(item, "key"), TypedBodies.Read<ForgetBody>(item).WorkflowIds ?? [])),
            Delivery = JsonBodies.Optional(body, "acknowledge") is { } acknowledge ? DeliveryOf(acknowledge) : null,
            WorkflowStarts = Items<CommitWorkflowBody, StartWorkflow>(body, "startWorkflows", (item, index) =>
                WorkflowStartOf(TypedBodies.Read<CommitWorkflowBody>(item), NewId(idempotencyKey, index))),
        };
        if (idempotencyKey.Length > 0 && request.Batches.Count == 0)
        {
            throw new BadRequestException("an Idempotency-Key is remembered with the commit's events: publish one, or use a condition");
        }

        return request.Validated();
    }

    private static List<T> Items<TBody, T>(JsonElement body, string name, Func<JsonElement, int, T> read)
    {
        List<T> items = [];
        if (JsonBodies.Optional(body, name) is not { } list)
        {
            return items;
        }

        if (list.ValueKind != JsonValueKind.Array)
        {
            throw new BadRequestException($"\"{name}\" must be an array of objects");
        }

        foreach (var item in list.EnumerateArray())
        {
            var place = $"{name}[{items.Count}]";
            Fields<TBody>.Require(item, place);
            try
            {
                items.Add(read(item, items.Count));
            }
            catch (BadRequestException wrong)
            {
                throw new BadRequestException($"{place}: {wrong.Message}", wrong.Status);
            }
        }

        return items;
    }

    private static Compare ConditionOf(JsonElement item)
    {
        var (name, value) = OneOf(item, "exists", "version", "modRevision", "createRevision", "value", "valueBase64");
        Compare condition = (name, value.ValueKind) switch
        {
            ("exists", JsonValueKind.True) => new() { Version = 0, Result = Compare.Types.CompareResult.Greater },
            ("exists", JsonValueKind.False) => new() { Version = 0 },
            ("exists", _) => throw new BadRequestException("\"exists\" must be true or false"),
            ("version", _) => new() { Version = JsonBodies.Number(item, name, 0, long.MaxValue) },
            ("modRevision", _) => new() { Target = Target.Mod, ModRevision = JsonBodies.Number(item, name, 0, long.MaxValue) },
            ("createRevision", _) => new() { Target = Target.Create, CreateRevision = JsonBodies.Number(item, name, 0, long.MaxValue) },
            _ => new() { Target = Target.Value, Value = BytesOf(item, "value") },
        };
        condition.Key = KeyOf(item);
        return condition;
    }

    private static RequireDelivery DeliveryOf(JsonElement item)
    {
        Fields<AcknowledgeBody>.Require(item, "acknowledge");
        return new(
            JsonBodies.Text(item, "topic"),
            JsonBodies.Text(item, "group"),
            JsonBodies.Text(item, "member"),
            JsonBodies.Number(item, "generation", null),
            JsonBodies.Number(item, "offset", null),
            (int)JsonBodies.Number(item, "delivery", 1, int.MaxValue));
    }

    private static RaiseWorkflowEvent RaiseOf(JsonElement item) =>
        new(JsonBodies.Text(item, "id"), JsonBodies.Text(item, "name"), JsonBodies.Optional(item, "data")?.GetRawText())
        {
            IsOptional = TypedBodies.Read<RaiseEventBody>(item).IfRunning == true,
        };

    private static CancelDelayed CancellationOf(JsonElement item)
    {
        var type = JsonBodies.Optional(item, "type") is null ? "" : JsonBodies.Text(item, "type");
        return new(JsonBodies.Text(item, "topic"), JsonBodies.Text(item, "key"), type);
    }

    private static PutRequest PutOf(JsonElement item) =>
        new() { Key = KeyOf(item), Value = BytesOf(item, "value"), Lease = JsonBodies.Number(item, "lease", 0) };

    private static StartSaga StartOf(JsonElement item, int index, string idempotencyKey) => new()
    {
        Definition = JsonBodies.Text(item, "definition"),
        Id = JsonBodies.Optional(item, "id") is not null ? JsonBodies.Text(item, "id") : NewId(idempotencyKey, index),
        Input = JsonBodies.Optional(item, "input") is { } input ? Raw(input) : ByteString.Empty,
        Traceparent = TraceOf(item)?.Parent ?? "",
        Tracestate = TraceOf(item)?.State ?? "",
    };

    private static StartWorkflow WorkflowStartOf(CommitWorkflowBody body, string fallbackId) => ParsedCommit.StartOf(
        body.Id ?? fallbackId, body.Name, body.Input?.GetRawText(), body.Version,
        Core.TraceContext.Parse(body.Traceparent, body.Tracestate), body.Anew == true);

    /// <summary>A malformed trace is ignored, as it is in a header.</summary>
    private static Core.TraceContext? TraceOf(JsonElement item)
    {
        return Core.TraceContext.Parse(Text("traceparent"), Text("tracestate"));

        string? Text(string name) =>
            JsonBodies.Optional(item, name) is { ValueKind: JsonValueKind.String } value ? JsonBodies.TextOf(value, name) : null;
    }

    private static string NewId(string idempotencyKey, int index) => idempotencyKey.Length == 0
        ? $"{Guid.CreateVersion7():N}"
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{idempotencyKey}#{index}")).AsSpan(0, 16));

    private static ByteString KeyOf(JsonElement item) =>
        BytesOf(item, "key") is { IsEmpty: false } key ? key : throw new BadRequestException("the key is empty");

    /// <summary>A string stands for its UTF-8, and a value that is any other JSON for its text.</summary>
    private static ByteString BytesOf(JsonElement item, string plainName)
    {
        var (name, value) = OneOf(item, plainName, $"{plainName}Base64");
        if (value.ValueKind != JsonValueKind.String)
        {
            return name == "value" ? Raw(value) : throw new BadRequestException($"\"{name}\" must be a string");
        }

        var text = JsonBodies.TextOf(value, name);
        return name == plainName ? ByteString.CopyFromUtf8(text)
            : Base64.IsValid(text) ? ByteString.FromBase64(text)
            : throw new BadRequestException($"\"{name}\" is not base64");
    }

    private static ByteString Raw(JsonElement json) => ByteString.CopyFrom(JsonMarshal.GetRawUtf8Value(json));

    private static (string Name, JsonElement Value) OneOf(JsonElement item, params string[] names) =>
        Array.FindAll(names, name => JsonBodies.Optional(item, name) is not null) is [var only]
            ? (only, item.GetProperty(only))
            : throw new BadRequestException($"give exactly one of {string.Join(", ", names)}");

    private static class Fields<TBody>
    {
        private static readonly string[] Known =
            [.. typeof(TBody).GetProperties().Select(property => JsonNamingPolicy.CamelCase.ConvertName(property.Name))];

        public static void Require(JsonElement json, string place)
        {
            if (json.ValueKind != JsonValueKind.Object)
            {
                throw new BadRequestException($"{place} must be a JSON object; its fields are {string.Join(", ", Known)}");
            }

            Span<bool> seen = stackalloc bool[Known.Length];
            foreach (var property in json.EnumerateObject())
            {
                var name = JsonBodies.NameOf(property);
                var index = Array.IndexOf(Known, name);
                if (index < 0 || seen[index])
                {
                    var problem = index < 0 ? $", which is not known; there are {string.Join(", ", Known)}" : " twice";
                    throw new BadRequestException($"{place} has \"{PlainText.OneLine(name)}\"{problem}");
                }

                seen[index] = true;
            }
        }
    }
}

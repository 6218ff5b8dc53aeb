using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Testing;
using ActorCluster.Client.Topics.Declarations;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

/// <summary>An update empties the aggregates' caches of the whole process.</summary>
[CollectionDefinition(nameof(HotReloadTests), DisableParallelization = true)]
[Collection(nameof(HotReloadTests))]
public sealed class HotReloadTests
{
    [Fact]
    public void A_running_reader_gets_a_class_that_was_added_to_the_assembly()
    {
        var module = AssemblyBuilder.DefineDynamicAssembly(new("Watched"), AssemblyBuilderAccess.Run).DefineDynamicModule("Watched");
        var declaration = module.DefineType("IEvent", TypeAttributes.Public | TypeAttributes.Interface | TypeAttributes.Abstract);
        declaration.SetCustomAttribute(new(typeof(TopicAttribute).GetConstructors()[0], ["watched"]));
        var root = declaration.CreateType();
        module.DefineType("First", TypeAttributes.Public, typeof(object), [root]).CreateType();
        var reader = new EventReader(root, [root]);
        var fingerprint = AggregateType<Counter>.Instance.CodeFingerprint;
        var added = module.DefineType("Added", TypeAttributes.Public, typeof(object), [root]).CreateType();
        var stored = ClusterModelFactory.Event(new("Added", "k", "{}"));
        Assert.Throws<JsonException>(() => reader.Read(stored));

        // As the runtime does it.
        var handler = typeof(IActorCluster).Assembly.GetCustomAttribute<MetadataUpdateHandlerAttribute>()!.HandlerType;
        handler.GetMethod("UpdateApplication")!.Invoke(null, [new[] { added }]);

        Assert.IsType(added, reader.Read(stored)!.Value.Data);
        Assert.NotEqual(fingerprint, AggregateType<Counter>.Instance.CodeFingerprint);
    }

    [Topic("counted")]
    private sealed record Counted(int Step);

    private sealed record Counter(int Sum)
    {
        public static Counter Create(Counted counted) => new(counted.Step);
    }
}

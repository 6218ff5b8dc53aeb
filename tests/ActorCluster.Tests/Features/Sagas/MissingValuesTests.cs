using ActorCluster.Client;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;

namespace ActorCluster.Tests.Sagas;

/// <summary>Inputs and outputs that lack a value which a step needs.</summary>
[Collection(nameof(SagaHost))]
public class MissingValuesTests(SagaHost host)
{
    private const string Paid = "'name':'paid','event':{'topic':'invoices','type':'paid','key':'{input.invoice}'}";
    private const string Go = "{'name':'wait','signal':'go'}";
    private const string Shipping = "'definition':{'name':'c','steps':[{'name':'x','action':{'url':'@/ship','body':'{input.to}'}}]}";

    [Fact]
    public async Task JSON_text_in_PascalCase_is_an_input_for_templates_and_conditions()
    {
        var saga = await host.RunAsync(
            "{'name':'a','when':{'value':'{input.total}','equals':5},'action':{'url':'@/{input.item}'}}", """{"Total":5,"Item":"tea"}""");
        Assert.Equal((SagaStatus.Completed, 1), (saga.Status, host.Service.Calls.Count));
    }

    [Theory]
    [InlineData("{'name':'pay','action':{'url':'@/pay','headers':{'idempotency-key':'pay-{input.invoice}'}}}")]
    [InlineData("{" + Paid + "}")]
    public async Task A_key_that_would_mix_sagas_up_is_refused_at_the_start(string step)
    {
        await RefusedAsync("{input.invoice} is null", host.StartAsync(step, new { invoice = (string?)null }));
        await RefusedAsync("{input.invoice} is null or empty", host.StartAsync(step, new { invoice = "" }));
    }

    [Theory]
    [InlineData("{saga.id}")]
    [InlineData("{input.order}")]
    public async Task A_key_may_have_a_null_beside_another_value(string other)
    {
        var step = "{'name':'pay','action':{'url':'@/pay','headers':{'Idempotency-Key':'" + other + "-{input.coupon}'}}}";
        Assert.Equal(SagaStatus.Completed, (await host.RunAsync(step, new { order = 7, coupon = (string?)null })).Status);
    }

    [Fact]
    public async Task A_mend_cannot_bring_the_key_that_an_event_lacked_at_the_start()
    {
        var id = await host.StartAsync(Go + ",{'when':{'value':'{input.invoice}','exists':true}," + Paid + "}", new { });
        await host.WaitsAsync(id, "signal");
        await RefusedAsync("without a key for the event of step 'paid'", host.Client.Sagas.MendAsync(id, input: new { invoice = 1 }));
        Assert.Equal(SagaStatus.Running, await host.Client.Sagas.MendAsync(id, input: new { note = 1 }));
    }

    [Fact]
    public async Task A_null_output_makes_no_idempotency_key()
    {
        var id = await host.StartAsync(Go + ",{'name':'pay','action':{'url':'@/pay','headers':{'Idempotency-Key':'{outputs.wait.n}'}}}");
        await host.Client.Sagas.SignalAsync(id, "go", (Bytes)"""{"n": null}""");
        Assert.Contains("{outputs.wait.n} is null", (await host.EndAsync(id)).Error);
        Assert.Empty(host.Service.Calls);
    }

    [Theory]
    [InlineData("true", null)]
    [InlineData("false", "paid: there is no value for {input.invoice}")]
    public async Task An_event_needs_its_key_only_if_its_condition_holds(string exists, string? error)
    {
        var saga = await host.RunAsync("{'when':{'value':'{input.invoice}','exists':" + exists + "}," + Paid + "}", new { });
        Assert.Equal(error, saga.Error);
    }

    [Theory]
    [InlineData("")]
    [InlineData(",'input':{'order':'{saga.id}','address':'{input.address}'}")]
    public Task The_input_of_an_inline_child_is_checked_before_the_first_step(string input) => RefusedAsync(
        "there is no value for {input.to}",
        host.StartAsync(Go + ",{'name':'ship','saga':{" + Shipping + input + "}}", new { address = 1 }));

    [Fact]
    public Task A_key_without_a_name_is_refused_at_the_start() => RefusedAsync(
        "the key '{input.k}' is empty",
        host.StartAsync(Go + ",{'name':'a','action':{'keys':{'put':[{'key':'{input.k}','value':1}]}}}", new { k = "" }));

    [Fact]
    public async Task A_skip_with_broken_JSON_can_be_repeated_with_the_output_that_a_child_needs()
    {
        var id = await host.StartAsync(Go + ",{'name':'ship','saga':{" + Shipping + ",'input':'{outputs.wait}'}}");
        await RefusedAsync("is not JSON", host.Client.Sagas.SkipAsync(id, "wait", (Bytes)"{to:7}"));
        await host.Client.Sagas.SkipAsync(id, "wait", new { to = 7 });
        Assert.Equal((SagaStatus.Completed, "POST /ship 7"), ((await host.EndAsync(id)).Status, host.Service.Calls.Single()));
    }
}

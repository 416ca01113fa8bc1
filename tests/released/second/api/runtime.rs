//! What the second version added to `seaworthy_runtime`.

mod root {
    use seaworthy_runtime::{Elapsed, JoinHandle, Runtime, Sleep, Timeout, now, random, sleep, sleep_until, spawn, timeout,
        timeout_at};
    fn join_handle_try_join<T>(it: &mut JoinHandle<T>) -> Option<T> { <JoinHandle<T>>::try_join(it) }
    const _: u32 = Runtime::POLLS_MAX;
    const _: fn(u64) -> Runtime = Runtime::new;
    fn runtime_spawn<T: Send + 'static>(it: &Runtime, future: impl std::future::Future<Output = T> + Send + 'static) ->
        JoinHandle<T> { Runtime::spawn::<T>(it, future) }
    const _: fn(&Runtime) -> std::time::Duration = Runtime::now;
    const _: fn(&Runtime) -> Option<std::time::Duration> = Runtime::next_deadline;
    const _: fn(&mut Runtime, std::time::Duration) = Runtime::advance_to;
    const _: fn(&mut Runtime) = Runtime::run_until_idle;
    fn runtime_block_on<T>(it: &mut Runtime, future: impl std::future::Future<Output = T>) -> T { Runtime::block_on::<T>(it,
        future) }
    const _: fn() -> std::time::Duration = now;
    const _: fn() -> u64 = random;
    const _: fn(std::time::Duration) -> Sleep = sleep;
    const _: fn(std::time::Duration) -> Sleep = sleep_until;
    fn call_spawn<T: Send + 'static>(future: impl std::future::Future<Output = T> + Send + 'static) -> JoinHandle<T> {
        spawn::<T>(future) }
    fn call_timeout<F: std::future::Future>(duration: std::time::Duration, future: F) -> Timeout<F> { timeout::<F>(duration,
        future) }
    fn call_timeout_at<F: std::future::Future>(deadline: std::time::Duration, future: F) -> Timeout<F> {
        timeout_at::<F>(deadline, future) }
    implement! { [Elapsed]: Copy + Debug + Display + Eq + Error + Send + Sync }
    implement! { [Runtime]: Debug + Send }
    implement! { [Sleep]: Debug + Send + Sync }
}
